/* Shifts the wall clock of the process that preloads it. See clock.py. */

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define SECOND 1000000000LL
#define REAL(name)                                \
    ({                                            \
        static typeof(&name) next;                \
        next ?: (next = dlsym(RTLD_NEXT, #name)); \
    })

/* The file STEPS_FILE, which grows while the process runs. In nanoseconds. */
static const volatile struct {
    int64_t count;
    struct {
        int64_t since, offset;
    } steps[MOST_STEPS];
} *history;

__attribute__((constructor)) static void
map_history(void)
{
    int fd = open(STEPS_FILE, O_RDONLY);
    void *map = mmap(NULL, sizeof(*history), PROT_READ, MAP_SHARED, fd, 0);

    if (map != MAP_FAILED)
        history = map;
    close(fd);
}

static int64_t
offset_at(int64_t true_time)
{
    for (int64_t i = history ? history->count : 0; i--;)
        if (history->steps[i].since <= true_time)
            return history->steps[i].offset;
    return 0;
}

static struct timespec
plus(struct timespec time, int64_t offset)
{
    int64_t fraction = time.tv_nsec + offset % SECOND + SECOND;

    time.tv_sec += offset / SECOND + fraction / SECOND - 1;
    time.tv_nsec = fraction % SECOND;
    return time;
}

/* -- reading the clock */

int
clock_gettime(clockid_t clock, struct timespec *now)
{
    int result = REAL(clock_gettime)(clock, now);

    if (!result && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE))
        *now = plus(*now, offset_at(INT64_MAX));
    return result;
}

int
timespec_get(struct timespec *now, int base)
{
    return base == TIME_UTC && !clock_gettime(CLOCK_REALTIME, now) ? base : 0;
}

int
gettimeofday(struct timeval *result, void *zone)
{
    struct timespec now;

    clock_gettime(CLOCK_REALTIME, &now);
    TIMESPEC_TO_TIMEVAL(result, &now);
    return 0;
}

time_t
time(time_t *result)
{
    struct timespec now;

    clock_gettime(CLOCK_REALTIME_COARSE, &now);
    return result ? *result = now.tv_sec : now.tv_sec;
}

/* -- deadlines, which the kernel compares with the true clock */

/* A condition variable does not tell its clock, so the nearer one counts. */
static struct timespec
unshifted(const struct timespec *until)
{
    struct timespec uptime;

    clock_gettime(CLOCK_MONOTONIC, &uptime);
    if (llabs(until->tv_sec - uptime.tv_sec) <
        llabs(until->tv_sec - time(NULL)))
        return *until;
    return plus(*until, -offset_at(INT64_MAX));
}

#define UNTIL const struct timespec *until
#define WAIT(name, parameters, ...)             \
    int name parameters                         \
    {                                           \
        struct timespec end = unshifted(until); \
        return REAL(name)(__VA_ARGS__);         \
    }

WAIT(pthread_cond_timedwait,
     (pthread_cond_t * cond, pthread_mutex_t *mutex, UNTIL), cond, mutex, &end)
WAIT(pthread_cond_clockwait,
     (pthread_cond_t * cond, pthread_mutex_t *mutex, clockid_t clock, UNTIL),
     cond, mutex, clock, &end)
WAIT(pthread_mutex_timedlock, (pthread_mutex_t * mutex, UNTIL), mutex, &end)
WAIT(sem_timedwait, (sem_t * sem, UNTIL), sem, &end)
WAIT(sem_clockwait, (sem_t * sem, clockid_t clock, UNTIL), sem, clock, &end)
WAIT(clock_nanosleep,
     (clockid_t clock, int flags, UNTIL, struct timespec *left), clock, flags,
     flags &TIMER_ABSTIME ? &end : until, left)

/* -- the ctimes of files on a disk, which the kernel took from the true clock
 */

#define STAT(name, parameters, ...)                                        \
    int name parameters                                                    \
    {                                                                      \
        int result = REAL(name)(__VA_ARGS__);                              \
        struct timespec *at = &attr->st_ctim;                              \
                                                                           \
        if (!result && major(attr->st_dev))                                \
            *at = plus(*at, offset_at(at->tv_sec * SECOND + at->tv_nsec)); \
        return result;                                                     \
    }

STAT(stat64, (const char *path, struct stat64 *attr), path, attr)
STAT(lstat64, (const char *path, struct stat64 *attr), path, attr)
STAT(fstat64, (int fd, struct stat64 *attr), fd, attr)
STAT(fstatat64, (int fd, const char *path, struct stat64 *attr, int flags), fd,
     path, attr, flags)

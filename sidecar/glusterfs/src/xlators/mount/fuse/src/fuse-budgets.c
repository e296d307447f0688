/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Limits what one claim keeps in the memory of the client that all share. */

#include "fuse-claims.h"

#define REPORT_TIME (60 * (uint64_t)GF_SEC_IN_NS)
/* Multiples of listed-mib: the most that files take, and the least that gets
 * one. Their ratio bounds the number of mappings, which the kernel limits. */
#define MOST_SPILLED(limit) ((limit) * 32)
#define LEAST_SPILLED(limit) ((limit) / 256)

typedef struct {
    const char *option;
    uint32_t value;
} fuse_limit_t;

static fuse_limit_t open_files = {"open-files", 32768};
static fuse_limit_t listed_mib = {"listed-mib", 128};

/* For --xlator-option=fuse.KEY=VALUE. Returns 0, or -1 and logs why. */
int
fuse_budget_configure(xlator_t *this, const char *key, const char *value)
{
    fuse_limit_t *limit = !strcmp(key, open_files.option)   ? &open_files
                          : !strcmp(key, listed_mib.option) ? &listed_mib
                                                            : NULL;

    if (!limit || (!gf_string2uint32(value, &limit->value) && limit->value))
        return 0;
    gf_log(this->name, GF_LOG_ERROR,
           "fuse.%s is %s, not a whole number above 0", key, value);
    return -1;
}

/* The caller sees only an errno, so its pod gets an Event with the cause. */
static void
fuse_budget_report(fuse_budget_t *budget, fuse_limit_t *limit, uint32_t pid)
{
    uint64_t now = gf_now_ns();

    if (budget->reported_at && now < budget->reported_at + REPORT_TIME)
        return;
    budget->reported_at = now;
    gf_log(THIS->name, GF_LOG_WARNING,
           "claim %s has reached fuse.%s, which is %u", budget->claim,
           limit->option, limit->value);
    fuse_session_report("limit %s/%u/%u/%s", limit->option, limit->value, pid,
                        budget->claim);
}

/* Returns 0, or the error that refuses the request. Those under way are not
 * counted yet, so the limit can be passed by their number. */
int
fuse_budget_error(fuse_state_t *state)
{
    uint32_t opcode = state->finh->opcode;
    fuse_budget_t *budget = NULL;

    if (opcode == FUSE_OPEN || opcode == FUSE_OPENDIR || opcode == FUSE_CREATE)
        budget = fuse_claim_budget(state->this, fuse_kernel_inode(state));
    if (!budget || budget->handles < open_files.value)
        return 0;
    fuse_budget_report(budget, &open_files, state->finh->pid);
    return ENFILE;
}

/* Whether a listing may keep more names. A successor does not ask: it takes
 * all that it inherits. */
gf_boolean_t
fuse_budget_allows_names(fuse_budget_t *budget, uint32_t pid)
{
    if (!budget || budget->listed < listed_mib.value * (int64_t)GF_UNIT_MB)
        return _gf_true;
    fuse_budget_report(budget, &listed_mib, pid);
    return _gf_false;
}

/* Whether a listing's new area goes to a file. Half of the memory is kept for
 * the small ones. */
gf_boolean_t
fuse_budget_spills(fuse_budget_t *budget, size_t bytes)
{
    int64_t limit = listed_mib.value * (int64_t)GF_UNIT_MB;

    return budget && bytes >= LEAST_SPILLED(limit) &&
           budget->listed + bytes > limit / 2 &&
           budget->spilled + bytes <= MOST_SPILLED(limit);
}

/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

#ifndef _GF_FUSE_CLAIMS_H_
#define _GF_FUSE_CLAIMS_H_

/* Layer 3: the quotas of claims, and what else is counted for each. */

#include "fuse-node.h"

/* The files of a claim are in /.gluster-claims/NAME/data. Beside that folder is
 * the claim's meter: an empty file with these attributes. */
#define FUSE_CLAIMS_FOLDER GF_CLAIMS_SHELF
#define FUSE_METER "meter"
/* "LIMIT BASE HOLD [BACKED NO_NAMES [INODE_BASE INODE_SHARE PER_FOLDER]]" in
 * decimal, written by the claims' controller. */
#define FUSE_METER_TERMS "user.claim.terms"
/* Two big-endian numbers of 64 bits to which the clients add: the bytes that
 * they have taken and freed. Their difference plus BASE is the usage. */
#define FUSE_METER_COUNTERS "user.claim.counters"
/* The same for inodes. A third number has the bytes that were added to the
 * counters with them, so the controller notices a client that counts none. */
#define FUSE_METER_INODES "user.claim.inodes"
/* The bytes in decimal for which a request waits, as they exceed BACKED. */
#define FUSE_METER_WANTED "user.claim.wanted"
/* Big-endian numbers of 64 bits: see fuse-meter.c. The clients add to the
 * first attribute, and the controller writes the second. */
#define FUSE_METER_SIGNALS "user.claim.signals"
#define FUSE_METER_AUDIT "user.claim.audit"

typedef struct {
    uint64_t taken;
    uint64_t freed;
    uint64_t inodes_taken;
    uint64_t inodes_freed;
    uint64_t surprises; /* a brick had another link count than this client */
} fuse_counters_t;

typedef struct {
    int64_t limit;
    int64_t base;
    uint64_t hold;  /* while it is not 0, changes wait */
    int64_t backed; /* unless 0: beyond this usage, the trash must make room */
    int no_names;   /* the other claims need the free inodes */
    int64_t inode_base;
    int64_t inode_share;
    int per_folder; /* the inodes of a folder; 0 until the claim's are known */
    gf_boolean_t counts_inodes;
    fuse_counters_t counters;
    gf_boolean_t is_audited;
    int bucket;           /* in which the controller wants the tickets */
    uint64_t tickets;     /* the sum of those that are out */
    uint64_t written_off; /* what the buckets have without them */
} fuse_reading_t;

/* Tells the controller that this client may have charges that it has not sent,
 * and the other clients how many at most. */
typedef struct {
    uint64_t amount; /* 0 for none */
    int bucket;
    gf_boolean_t has_doubt; /* which the meter does not know yet */
    uint64_t bytes;         /* that it reserves, or is about to */
} fuse_ticket_t;

/* See fuse-credit.c. All numbers are bytes. */
typedef struct {
    gf_boolean_t is_needed; /* the meter takes reservations */
    uint64_t left;
    uint64_t spent;  /* since the last renewal */
    uint64_t needed; /* by the largest request that waits */
    uint64_t spare;  /* what the last renewal asked for beyond that */
    uint64_t asked;  /* by the running renewal, beyond what is left */
    uint64_t others; /* what the other clients have reserved */

    uint64_t uncharged; /* spent by requests that are on their way */
    uint64_t lately;    /* spent since: */
    uint64_t aged_at;
} fuse_credit_t;

/* Requests that took more than 10 ms, 100 ms, 1 s and 10 s. */
#define FUSE_SLOW_CLASSES 4

/* Since they were last sent. */
typedef struct {
    uint64_t reads;
    uint64_t writes;
    uint64_t others;
    uint64_t read_bytes;
    uint64_t written_bytes;
    uint64_t answers;
    uint64_t full; /* errors for lack of room */
    uint64_t failed;
    uint64_t nanoseconds;
    uint64_t slow[FUSE_SLOW_CLASSES];
    uint64_t sent_at;
} fuse_traffic_t;

/* What a claim keeps in this client. It lives as long as any of its inodes. */
typedef struct fuse_budget {
    const char *claim;
    _Atomic int64_t handles;
    _Atomic int64_t listed;  /* bytes */
    _Atomic int64_t spilled; /* the same in files */
    _Atomic uint64_t reported_at;
} fuse_budget_t;

typedef struct {
    void *start;
    size_t size;
    gf_boolean_t is_spilled;
    fuse_budget_t *budget;
} fuse_area_t;

/* fuse-traffic.c, under the mutex of the claims */
void
fuse_traffic_init(void);
void
fuse_traffic_count(fuse_traffic_t *traffic, fuse_in_header_t *finh);
void
fuse_traffic_answer(fuse_traffic_t *traffic, fuse_in_header_t *finh, int error,
                    uint64_t took);
gf_boolean_t
fuse_traffic_send(fuse_traffic_t *traffic, const char *claim, uint64_t age);

/* fuse-meter.c */
int
fuse_meter_read(xlator_t *top, const char *claim, inode_t **meter,
                fuse_reading_t *reading);
int
fuse_meter_add(xlator_t *top, inode_t *meter, fuse_reading_t *reading,
               fuse_counters_t *counters, fuse_ticket_t *ticket,
               gf_boolean_t is_writing);
void
fuse_meter_fail(fuse_ticket_t *ticket, gf_boolean_t is_writing, int error);
uint64_t
fuse_meter_reserved(fuse_reading_t *reading, fuse_ticket_t *own);
int
fuse_meter_want(xlator_t *top, inode_t *meter, int64_t bytes);

/* fuse-credit.c, under the mutex of the claims */
gf_boolean_t
fuse_credit_covers(fuse_credit_t *credit, uint64_t bytes);
void
fuse_credit_spend(fuse_credit_t *credit, uint64_t bytes);
gf_boolean_t
fuse_credit_redeem(fuse_credit_t *credit, uint64_t bytes);
gf_boolean_t
fuse_credit_is_low(fuse_credit_t *credit);
uint64_t
fuse_credit_renew(fuse_credit_t *credit, int64_t room, gf_boolean_t is_shared);
void
fuse_credit_renewed(fuse_credit_t *credit, uint64_t excess);

/* fuse-claims-folder.c */
int
fuse_claims_configure(xlator_t *this);
int
fuse_claims_folder_error(fuse_state_t *state);
gf_boolean_t
fuse_hides_name(fuse_state_t *state, const char *name);
void
fuse_note_bulk_read(void);
gf_boolean_t
fuse_is_uncached(xlator_t *this, ia_type_t type);

/* fuse-claims.c */
void
fuse_claims_flush(xlator_t *this);
gf_boolean_t
fuse_is_change(fuse_in_header_t *finh);
gf_boolean_t
fuse_claim_delays(xlator_t *this, fuse_in_header_t *finh, void *msg,
                  struct iobuf *iobuf);
void
fuse_claim_replied(fuse_in_header_t *finh, int error);
int
fuse_claims_start(xlator_t *this);
gf_boolean_t
fuse_keep_payload(fuse_state_t *state);
int
fuse_claim_charge(fuse_state_t *state);
void
fuse_claim_settle(fuse_state_t *state, gf_boolean_t succeeded);
void
fuse_claim_unnamed(fuse_state_t *state, dict_t *answer);
void
fuse_claim_answered(fuse_state_t *state, struct iatt *before,
                    struct iatt *after);
void
fuse_claim_written(xlator_t *this, gf_written_t *written);
void
fuse_claim_statfs(fuse_state_t *state, struct statvfs *buf);
void
fuse_claim_inherit(fuse_member_t *member, fuse_node_record_t *record);
const char *
fuse_claim_name(fuse_member_t *member);
fuse_budget_t *
fuse_claim_budget(xlator_t *this, inode_t *inode);
uint64_t
fuse_claim_unanswered(fuse_state_t *state);
int
fuse_claim_scope(fuse_member_t *member);
int
fuse_scope(fuse_state_t *state);
void
fuse_claim_attr(fuse_state_t *state, inode_t *inode, struct iatt *attr);
void
fuse_claim_checked(fuse_state_t *state);
void
fuse_claim_reopened(xlator_t *this, inode_t *inode, struct iatt *attr);
void
fuse_claim_entry(fuse_state_t *state, inode_t *inode, const char *name,
                 struct iatt *attr);
void
fuse_claim_count_open(xlator_t *this, fuse_member_t *member, int change);
void
fuse_claim_leave(fuse_member_t *member);

/* fuse-budgets.c */
int
fuse_budget_configure(xlator_t *this, const char *key, const char *value);
int
fuse_budget_error(fuse_state_t *state);
gf_boolean_t
fuse_budget_allows_names(fuse_budget_t *budget, uint32_t pid);
gf_boolean_t
fuse_budget_spills(fuse_budget_t *budget, size_t bytes);

/* fuse-spill.c */
fuse_area_t
fuse_area_new(fuse_budget_t *budget, size_t size);
void
fuse_area_free(fuse_area_t *area);

#endif /* _GF_FUSE_CLAIMS_H_ */

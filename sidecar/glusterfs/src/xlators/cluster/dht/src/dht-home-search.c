/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Finds out whether an unknown inode has a home: a folder of a shelf by its
 * name, or anything by its GFID. A home's answer ends the search, so no other
 * set is waited for. This also ends a home that is released. */

#include <glusterfs/home-marks.h>
#include <glusterfs/sharing.h>

#include "dht-homes.h"

typedef struct {
    loc_t loc; /* with an inode of its own: the sets may answer late */
    syncbarrier_t ended;
    pthread_mutex_t mutex;
    int users;
    int pending;
    gf_boolean_t has_ended;

    int error;     /* of a set that may have it */
    xlator_t *set; /* one that has it, and its answer: */
    struct iatt attr;
    dict_t *xattrs;
} search_t;

static void
dht_search_leave(search_t *search)
{
    if (__atomic_sub_fetch(&search->users, 1, __ATOMIC_ACQ_REL))
        return;
    if (search->xattrs)
        dict_unref(search->xattrs);
    loc_wipe(&search->loc);
    syncbarrier_destroy(&search->ended);
    pthread_mutex_destroy(&search->mutex);
    GF_FREE(search);
}

static gf_boolean_t
dht_has_mark(dict_t *xattrs)
{
    return dict_get_sizen(xattrs, GF_HOME_MARK) != NULL;
}

/* Returns whether the answer ends the search. */
static gf_boolean_t
__dht_search_note(search_t *search, xlator_t *set, int error, struct iatt *attr,
                  dict_t *xattrs)
{
    /* A stale copy may lack the mark, or still have it. */
    if (!error && (!xattrs || (IA_ISDIR(attr->ia_type) &&
                               dict_get_sizen(xattrs, GF_NO_GOOD_COPY) &&
                               (search->loc.name || dht_has_mark(xattrs)))))
        error = EIO;
    if (error && !dht_inode_missing(error))
        search->error = error;
    if (error)
        return _gf_false;
    if (search->xattrs)
        dict_unref(search->xattrs);
    search->set = set;
    search->attr = *attr;
    search->xattrs = dict_ref(xattrs);
    return !search->loc.name || dht_has_mark(xattrs);
}

static void
dht_search_answered(search_t *search, xlator_t *set, int error,
                    struct iatt *attr, dict_t *xattrs)
{
    gf_boolean_t ends = _gf_false;

    pthread_mutex_lock(&search->mutex);
    if (!search->has_ended)
        ends = search->has_ended = __dht_search_note(search, set, error, attr,
                                                     xattrs) ||
                                   !--search->pending;
    pthread_mutex_unlock(&search->mutex);
    if (ends)
        syncbarrier_wake(&search->ended);
    dht_search_leave(search);
}

static int
dht_search_home_cbk(call_frame_t *frame, void *set, xlator_t *this, int op_ret,
                    int op_errno, inode_t *inode, struct iatt *attr,
                    dict_t *xattrs, struct iatt *parent)
{
    search_t *search = frame->local;

    frame->local = NULL;
    dht_search_answered(search, set, op_ret < 0 ? (op_errno ?: EIO) : 0, attr,
                        xattrs);
    STACK_DESTROY(frame->root);
    return 0;
}

static void
dht_search_ask(xlator_t *this, search_t *search, xlator_t *set)
{
    call_frame_t *frame = create_frame(this, this->ctx->pool);
    dict_t *keys = dict_new();

    if (frame && keys && !dict_set_int8(keys, GF_HOME_MARK, 0) &&
        !dict_set_int8(keys, GF_CONTENT_VERSION, 0) &&
        !dict_set_int8(keys, GF_PROVE_ABSENCE, 0) &&
        (search->loc.name || (!dict_set_int8(keys, GF_HOME_HINT, 0) &&
                              !dict_set_int8(keys, GF_EVEN_DELETED, 1)))) {
        frame->local = search;
        frame->root->op = frame->op = GF_FOP_LOOKUP;
        STACK_WIND_COOKIE(frame, dht_search_home_cbk, set, set,
                          set->fops->lookup, &search->loc, keys);
    } else {
        if (frame)
            STACK_DESTROY(frame->root);
        dht_search_answered(search, set, ENOMEM, NULL, NULL);
    }
    if (keys)
        dict_unref(keys);
}

/* Returns a search that has ended, or NULL without memory. */
static search_t *
dht_search(xlator_t *this, loc_t *loc, xlator_t **sets, int count)
{
    search_t *search = GF_CALLOC(1, sizeof(*search), gf_common_mt_char);

    if (!search)
        return NULL;
    pthread_mutex_init(&search->mutex, NULL);
    search->users = 1;
    if (syncbarrier_init(&search->ended) || loc_copy(&search->loc, loc)) {
        dht_search_leave(search);
        return NULL;
    }
    inode_unref(search->loc.inode);
    gf_uuid_clear(search->loc.gfid);
    if (loc_is_nameless(loc)) {
        search->loc.name = NULL;
        loc_gfid(loc, search->loc.gfid);
    }
    if (!(search->loc.inode = inode_new(loc->inode->table))) {
        dht_search_leave(search);
        return NULL;
    }
    search->pending = count;
    search->users += count;
    for (int i = 0; i < count; i++)
        dht_search_ask(this, search, sets[i]);
    syncbarrier_wait(&search->ended, 1);
    return search;
}

/* Gives the inode the place of the shelf's folder that the search has found. */
static int
dht_follow_mark(xlator_t *this, search_t *search, inode_t *inode)
{
    data_t *mark = dict_get_sizen(search->xattrs, GF_HOME_MARK);
    inode_t *folder = NULL;
    int ret = 0;

    if (!mark)
        return 0;
    if (!gf_group_is_released(this, mark->data, mark->len)) {
        dht_set_place(this, inode, (uintptr_t)search->set);
        return 0;
    }
    /* The search's own inode may still be in use. */
    if (!(inode = inode_new(inode->table)))
        return ENOMEM;
    folder = inode_link(inode, NULL, NULL, &search->attr);
    ret = folder ? gf_remove_mark(search->set, folder) : -ESTALE;
    inode_unref(folder);
    inode_unref(inode);
    return -ret;
}

static int
dht_follow_hint(xlator_t *this, search_t *search, inode_t *inode)
{
    loc_t loc = {.inode = inode};
    inode_t *known = NULL;
    xlator_t *home = NULL;
    char *hint = NULL;
    int error = 0;

    if (dict_get_str_sizen(search->xattrs, GF_HOME_HINT, &hint))
        return 0;
    if (gf_uuid_parse(hint, loc.gfid)) {
        dht_set_place(this, inode,
                      strcmp(hint, GF_CLAIMS_SHELF) ? GF_IS_SCRATCH_SHELF
                                                    : GF_IS_CLAIMS_SHELF);
        return 0;
    }
    known = inode_find(inode->table, loc.gfid);
    home = gf_home_in(this, known);
    inode_unref(known);
    if (home == search->set) {
        dht_set_place(this, inode, (uintptr_t)home);
        return 0;
    }
    if (!(search = dht_search(this, &loc, &search->set, 1)))
        return ENOMEM;
    error = search->set ? dht_follow_mark(this, search, inode) : search->error;
    dht_search_leave(search);
    return error;
}

static int
dht_search_task(void *data)
{
    call_stub_t *lookup = data;
    xlator_t *this = lookup->frame->this;
    dht_conf_t *conf = this->private;
    loc_t *loc = &lookup->args.loc;
    search_t *search = NULL;
    int error = 0;

    THIS = this;
    if (!(search = dht_search(this, loc, conf->subvolumes,
                              conf->subvolume_cnt)))
        return ENOMEM;
    if (!search->set)
        error = search->error;
    else if (search->loc.name)
        error = dht_follow_mark(this, search, loc->inode);
    else
        error = dht_follow_hint(this, search, loc->inode);
    dht_search_leave(search);
    return error;
}

static int
dht_search_done(int error, call_frame_t *unused, void *data)
{
    call_stub_t *lookup = data;

    if (error)
        call_unwind_error(lookup, -1, error);
    else
        call_resume(lookup);
    return 0;
}

/* Resumes the lookup once its inode has its place, or fails it. */
void
dht_search_home(call_stub_t *lookup)
{
    if (synctask_new(lookup->frame->this->ctx->env, dht_search_task,
                     dht_search_done, NULL, lookup))
        dht_search_done(ENOMEM, NULL, lookup);
}

/*
  This file is part of GlusterFS.

  This file is licensed to you under your choice of the GNU Lesser
  General Public License, version 3 or any later version (LGPLv3 or
  later), or the GNU General Public License, version 2 (GPLv2), in all
  cases as published by the Free Software Foundation.
*/

/* Settles a name on which copies differ that nobody blames.
 *
 * A client that dies in a change of names leaves such a difference. Each of
 * these copies has all acknowledged changes, so any of them would do. But both
 * names of a rename must go the same way. So these copies vote, and in a tie
 * the first full copy wins. A witness never wins alone: its files are empty. */

#include "afr.h"
#include "afr-self-heal.h"

/* -- the names of a file */

typedef void (*afr_name_visit_t)(xlator_t *this, uuid_t folder,
                                 const char *name, void *data);

/* Visits the last name of a path, as the copy `child` resolves that. */
static void
afr_visit_path(xlator_t *this, int child, char *path, afr_name_visit_t visit,
               void *data)
{
    afr_private_t *priv = this->private;
    struct iatt folder = {.ia_gfid[15] = 1};
    char *name = strsep(&path, "/");
    int ret = 0;

    for (; !ret && path; name = strsep(&path, "/")) {
        loc_t loc = {.name = name};

        if (!*name)
            continue;
        gf_uuid_copy(loc.pargfid, folder.ia_gfid);
        loc.inode = inode_new(this->itable);
        ret = !loc.inode || !strcmp(name, priv->anon_inode_name) ||
              syncop_lookup(priv->children[child], &loc, &folder, NULL, NULL,
                            NULL);
        loc_wipe(&loc);
    }
    if (!ret && *name)
        visit(this, folder.ia_gfid, name, data);
}

static void
afr_visit_names_on(xlator_t *this, int child, struct iatt *found,
                   afr_name_visit_t visit, void *data)
{
    afr_private_t *priv = this->private;
    loc_t file = {.inode = afr_inode_find(this, found->ia_gfid)};
    dict_t *reply = NULL;
    data_t *value = NULL;
    char *paths = NULL;

    gf_uuid_copy(file.gfid, found->ia_gfid);
    if (file.inode &&
        syncop_getxattr(priv->children[child], &file, &reply,
                        GFID2PATH_VIRT_XATTR_KEY, NULL, NULL) >= 0 &&
        reply && (value = dict_get_sizen(reply, GFID2PATH_VIRT_XATTR_KEY)))
        paths = gf_strndup(value->data, value->len);

    /* A folder has one path, and colons separate those of a file. */
    for (char *path = paths, *next = NULL; path; path = next) {
        next = IA_ISDIR(found->ia_type) ? NULL : strstr(path, ":/");
        if (next)
            *next++ = '\0';
        afr_visit_path(this, child, path, visit, data);
    }
    GF_FREE(paths);
    if (reply)
        dict_unref(reply);
    loc_wipe(&file);
}

/* -- the vote */

/* Whether the reply names a file, or says that there is none. */
static gf_boolean_t
afr_is_definite(struct afr_reply *reply)
{
    return reply->valid && afr_same_entry(reply, reply);
}

static int
afr_votes_for(afr_private_t *priv, struct afr_reply *replies,
              unsigned char *voters, int child)
{
    int votes = 0;

    for (int i = 0; i < priv->child_count; i++)
        votes += voters[i] && afr_same_entry(&replies[child], &replies[i]);
    return votes;
}

/* Returns a full copy, or -1 if none may vote or the voters agree. */
static int
afr_count_votes(afr_private_t *priv, struct afr_reply *replies,
                unsigned char *voters)
{
    int winner = -1;
    int most = 0;

    for (int i = 0; i < priv->child_count; i++) {
        int votes = afr_votes_for(priv, replies, voters, i);

        if (voters[i] && !AFR_IS_ARBITER_BRICK(priv, i) && votes > most) {
            winner = i;
            most = votes;
        }
    }
    return most < AFR_COUNT(voters, priv->child_count) ? winner : -1;
}

/* Marks the copies that nobody blames for the folder. Returns 0 or an error. */
static int
afr_find_voters(call_frame_t *frame, struct afr_reply *of_folder,
                unsigned char *present, unsigned char *voters)
{
    afr_private_t *priv = frame->this->private;
    unsigned char *blamed = alloca0(priv->child_count);
    uint64_t *unfinished = alloca0(priv->child_count * sizeof(*unfinished));

    return afr_selfheal_find_direction(frame, frame->this, of_folder,
                                       AFR_ENTRY_TRANSACTION, present, voters,
                                       blamed, unfinished, NULL);
}

/* Returns how many names that copy has for the file, or 0 if it lacks it. */
static uint32_t
afr_links_on(xlator_t *this, int child, struct iatt *of)
{
    afr_private_t *priv = this->private;
    loc_t file = {.inode = afr_inode_find(this, of->ia_gfid)};
    struct iatt found = {0};
    int ret = -ENOMEM;

    gf_uuid_copy(file.gfid, of->ia_gfid);
    if (file.inode)
        ret = syncop_lookup(priv->children[child], &file, &found, NULL, NULL,
                            NULL);
    loc_wipe(&file);
    return ret ? 0 : IA_ISDIR(found.ia_type) ? 1 : found.ia_nlink;
}

/* Whether the file of `loser` could be lost with that name. The other name of a
 * rename may have other voters, and lose too. A heal keeps a file's last name,
 * but takes a file that any copy lacks for deleted.
 *
 * A file that the winner has replaced may go. Unlike a renamed one, it has
 * fewer links on each copy without this name. */
static gf_boolean_t
afr_may_lose_file(xlator_t *this, struct afr_reply *replies, int winner,
                  int loser)
{
    afr_private_t *priv = this->private;
    struct iatt *file = &replies[loser].poststat;
    gf_boolean_t is_replaced = !replies[winner].op_ret;
    gf_boolean_t is_everywhere = _gf_true;
    uint32_t links = 0;

    for (int i = 0; i < priv->child_count; i++) {
        if (afr_same_entry(&replies[loser], &replies[i]))
            continue;
        if (!(links = afr_links_on(this, i, file)))
            is_everywhere = _gf_false;
        else if (IA_ISDIR(file->ia_type) || links >= file->ia_nlink)
            is_replaced = _gf_false;
    }
    return !is_everywhere && !is_replaced;
}

typedef struct {
    call_frame_t *frame;
    int child;
    gf_boolean_t has_vote;
} afr_franchise_t;

static void
afr_note_vote_on(xlator_t *this, uuid_t folder, const char *name, void *data)
{
    afr_private_t *priv = this->private;
    afr_franchise_t *asked = data;
    struct afr_reply *replies = alloca0(priv->child_count * sizeof(*replies));
    unsigned char *voters = alloca0(priv->child_count);
    inode_t *inode = afr_inode_find(this, folder);

    if (!inode)
        return;
    if (!afr_selfheal_unlocked_discover(asked->frame, inode, folder, replies) &&
        !afr_find_voters(asked->frame, replies, priv->child_up, voters))
        asked->has_vote |= voters[asked->child];
    afr_replies_wipe(replies, priv->child_count);
    inode_unref(inode);
}

/* Whether that copy has the file, but no vote on any of its names for it. */
static gf_boolean_t
afr_cannot_keep_file(call_frame_t *frame, int child, struct iatt *file)
{
    afr_franchise_t asked = {frame, child};

    if (!afr_links_on(frame->this, child, file))
        return _gf_false;
    afr_visit_names_on(frame->this, child, file, afr_note_vote_on, &asked);
    return !asked.has_vote;
}

/* Returns a copy whose file the vote could lose, or else the winner. A witness
 * only names a file whose contents the winner has. */
static int
afr_spare_last_name(call_frame_t *frame, struct afr_reply *replies,
                    unsigned char *voters, int winner)
{
    afr_private_t *priv = frame->this->private;

    for (int i = 0; i < priv->child_count; i++) {
        if (!replies[i].op_ret &&
            !afr_same_entry(&replies[winner], &replies[i]) &&
            afr_votes_for(priv, replies, voters, i) &&
            afr_may_lose_file(frame->this, replies, winner, i) &&
            (!AFR_IS_ARBITER_BRICK(priv, i) ||
             afr_cannot_keep_file(frame, winner, &replies[i].poststat)))
            return i;
    }
    return winner;
}

static gf_boolean_t
afr_only_witness_has(afr_private_t *priv, struct afr_reply *replies)
{
    for (int i = 0; i < priv->child_count; i++) {
        if (!replies[i].op_ret != AFR_IS_ARBITER_BRICK(priv, i))
            return _gf_false;
    }
    return _gf_true;
}

/* For the replies of a folder and of a name in it, which must be locked on all
 * copies. Fills `sources` and `sinks` and returns a source, or leaves them
 * alone and returns -1 if there is nothing to vote on. */
int
afr_voted_name_source(call_frame_t *frame, struct afr_reply *of_folder,
                      struct afr_reply *replies, unsigned char *locked_on,
                      unsigned char *sources, unsigned char *sinks)
{
    afr_private_t *priv = frame->this->private;
    int count = priv->child_count;
    unsigned char *voters = alloca0(count);
    int winner = -1;

    for (int i = 0; i < count; i++) {
        if (!afr_is_definite(&replies[i]))
            return -1;
    }
    if (!afr_needs_majority(priv) ||
        afr_find_voters(frame, of_folder, locked_on, voters))
        return -1;

    if (AFR_COUNT(voters, count))
        winner = afr_count_votes(priv, replies, voters);
    else if (afr_only_witness_has(priv, replies))
        winner = 0;
    if (winner < 0)
        return -1;
    winner = afr_spare_last_name(frame, replies, voters, winner);
    for (int i = 0; i < count; i++) {
        sources[i] = afr_same_entry(&replies[winner], &replies[i]);
        sinks[i] = !sources[i];
    }
    return winner;
}

/* -- the other name of a rename */

static void
afr_heal_name(xlator_t *this, uuid_t folder, const char *name, void *heal)
{
    (*(afr_name_heal_t *)heal)(this, folder, name);
}

/* No mark leads a heal to the other name of a half-made rename, and a listing
 * could lack both. So after a vote on one name, this calls `heal` for each name
 * that a copy has of the files in those replies. */
void
afr_heal_other_names(xlator_t *this, struct afr_reply *replies,
                     afr_name_heal_t heal)
{
    afr_private_t *priv = this->private;

    for (int i = 0; i < priv->child_count; i++) {
        gf_boolean_t is_new = !replies[i].op_ret;

        for (int before = 0; before < i; before++)
            is_new &= !afr_same_entry(&replies[before], &replies[i]);
        for (int child = 0; is_new && child < priv->child_count; child++)
            afr_visit_names_on(this, child, &replies[i].poststat, afr_heal_name,
                               &heal);
    }
}

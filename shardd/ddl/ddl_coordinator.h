// What the DDL operations share: one at a time a database, their steps recorded, taken up again after a crash.
//
// An operation that changes what the config server knows writes a document into config.system.sharding_ddl_coordinators
// before its first step that cannot be undone; from there on it only goes forward, by idempotent steps, on whichever
// primary. The document is removed with the last step. What changes where documents belong holds the collection's
// critical section on every concerned shard from before the config commit until that shard's metadata is cleared.
#ifndef SHARDLET_SHARDD_DDL_COORDINATOR_H
#define SHARDLET_SHARDD_DDL_COORDINATOR_H

#include "common/node/catalog/ddl.h"
#include "shardd/ddl/ddl_locks.h"
#include "shardd/metadata/metadata.h"

#define DDL_NS "config.system.sharding_ddl_coordinators"
#define DEFINITION_CHANGE "changeDefinition" // an operationType in it: of indexes or options

// For who has the database's lock: completes what is left of earlier operations on `ns`.
bool ddl_finish_earlier(struct operation *op, struct shard *sh, const char *ns, struct error *err);

// The database's lock, after what is left of earlier operations on `ns` was completed. Migrations of ns are ended
// (unless they are in their critical section: then they are waited for) and kept away. ns may be a database's name.
bool ddl_enter(struct operation *op, struct shard *sh, const char *ns, struct error *err);
void ddl_leave(struct shard *sh, const char *ns);
void ddl_release(struct shard *sh, const char *ns); // the same by a command that goes on, and may still be joined
// The same for two names, maybe of two databases; in any order.
bool ddl_enter_both(struct operation *op, struct shard *sh, const char *a, const char *b, struct error *err);
void ddl_leave_both(struct shard *sh, const char *a, const char *b);

struct shard_list {
  const char **names;
  size_t n;
};

// {_id: {namespace, operationType}, ...}: begins a coordinator document.
bson_t *ddl_document(struct arena *a, const char *ns, const char *type);
// err: it was not written; or this member ceased to be primary, and the next one may find it.
bool ddl_remember(struct operation *op, struct shard *sh, const bson_t *doc, struct error *err);
// Ends it. The command whose clientOperationKey the document has is noted as done in the same entry.
bool ddl_forget(struct operation *op, struct shard *sh, const bson_t *doc, struct error *err);
bool ddl_forget_answering(struct operation *op, struct shard *sh, const bson_t *doc, const bson_t *reply,
                          struct error *err);
// Tells readers of this shard's log what was done on all: "drop", "rename" (to), "dropDatabase" (without uuid). Before
// anybody is let in again, so that it comes before what is done under the name from then on.
// invariant: once, however often the step is repeated: the document says so in the same entry.
struct ddl_news {
  const char *what;
  const uint8_t *uuid;
  const char *from, *to;
  const uint8_t *drop_target;
};
bool ddl_tell(struct operation *op, struct shard *sh, const bson_t *doc, const struct ddl_news *news,
              struct error *err);
void ddl_append_key(bson_t *doc, const struct request *r); // r NULL: nobody sends it again
// Whether the shards answer that an operation will need: asked before it is recorded, for afterwards it waits for them.
// err FailedToSatisfyReadPreference.
bool ddl_check_answers(struct operation *op, struct shard *sh, const struct shard_list *shards, struct error *err);

// How one kind of operation goes on from its document, by steps that may be repeated. true: it is over; refused->code
// is set where it came to nothing. err: not now.
typedef bool (*ddl_steps)(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                          struct error *refused, struct error *err);
// Repeats the steps of a recorded one until it is over. Invariant: what is recorded is over before the names (and what
// blocks them) are free again; otherwise documents that are acknowledged meanwhile would go with it later. err: it came
// to nothing; or this member is not primary any more, and the next one goes on.
bool ddl_carry_out(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc, ddl_steps steps,
                   struct error *err);

// At step-up, before anyone is served: blocks here what recorded operations are about.
void ddl_restore_blocks(struct shard *sh);

// The primary's worker (ddl_leftovers.c): lets go what a coordinator on another shard has blocked here and forgotten.
void ddl_end_leftovers(struct operation *op, void *shard);

// After a step-up: takes up what is recorded, in a fiber of its own.
void ddl_resume_soon(struct shard *sh);

// --- the shards ---
bool ddl_all_shards(struct operation *op, struct shard *sh, struct shard_list *out, struct error *err);
// On every shard concerned, once the database is blocked on its primary shard (metadata_block_database()): requests
// that were let in before look again, and meet the block. A collection that one of them was just making is there then.
bool ddl_turn_away(struct operation *op, struct shard *sh, const char *db, struct error *err);
// The config server's documents of the database's collections.
bool ddl_tracked_of(struct operation *op, struct shard *sh, const char *db, const bson_t ***docs, size_t *n,
                    struct error *err);
// The ranges of the collection that are in zones, in order.
bool ddl_zones_of(struct operation *op, struct shard *sh, const char *ns, struct tag_type **zones, size_t *n,
                  struct error *err);
// Whether a shard of this name may be given something. err ShardNotFound: there is none, or it is draining.
bool ddl_check_target(struct operation *op, struct shard *sh, const char *shard, struct error *err);
// After a commit on the config server failed: whether it has surely not committed, and will not.
bool ddl_refused(const struct error *err);
// The same command (on admin) to every one of them at once, this one included; sent again until it answers. err: the
// first one's.
bool ddl_call(struct operation *op, struct shard *sh, const struct shard_list *shards, const bson_t *cmd,
              struct error *err);
// _shardsvrParticipantBlock on them: reads and writes of ns wait there until the unblocking, which also clears their
// metadata.
bool ddl_block(struct operation *op, struct shard *sh, const struct shard_list *shards, const char *ns,
               const char *owner, bool block, struct error *err);

// "dropCollection/<uuid>": who holds a section.
const char *ddl_owner(struct arena *a, const char *type, const uint8_t uuid[16]);

// A kind of recorded operation. The coordinator reads the table through `struct shard`, because every kind depends on
// the coordinator.
struct ddl_kind {
  const char *type; // operationType in its document
  ddl_steps resume;
};
extern const struct ddl_kind ddl_kinds[]; // ends with a NULL type

// ddl_create.c, ddl_drop.c...
bool ddl_resume_create(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc, struct error *refused,
                       struct error *err);
bool ddl_resume_definition(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                           struct error *refused, struct error *err);
bool ddl_resume_drop(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc, struct error *refused,
                     struct error *err);
bool ddl_resume_drop_database(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                              struct error *refused, struct error *err);
bool ddl_resume_move_primary(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc,
                             struct error *refused, struct error *err);
bool ddl_resume_rename(struct operation *op, struct shard *sh, const char *ns, const bson_t *doc, struct error *refused,
                       struct error *err);

#endif

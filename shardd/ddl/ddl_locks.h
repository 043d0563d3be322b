// A lock for each database, which a DDL operation holds; nobody waits for one whose holder is stuck.
#ifndef SHARDLET_SHARDD_DDL_LOCKS_H
#define SHARDLET_SHARDD_DDL_LOCKS_H

#include "shardd/shard.h"

struct ddl_locks {
  struct map *databases;       // name -> struct database_lock
  bool resuming, resume_again; // ddl_resume_soon()
};

struct ddl_locks *ddl_locks_new(void);
void ddl_locks_free(struct ddl_locks *l); // NULL is allowed
// The database's lock alone: moves go on.
bool ddl_lock_database(struct operation *op, struct ddl_locks *l, const char *db, struct error *err);
void ddl_unlock_database(struct ddl_locks *l, const char *db);

// Whether `by` has the database's lock, for something recorded that has not got on for a while: a shard does not
// answer. err says why. (What waits for the lock gives up then by itself: it has recorded nothing, and must not be done
// later.)
bool ddl_is_stuck(const struct shard *sh, const char *db, const struct operation *by, struct error *err);
// By the holder of the lock of ns's database. why NULL: it goes on.
void ddl_note_stuck(struct operation *op, struct shard *sh, const char *ns, const struct error *why);

#endif

// Derives a member's Raft id from its reply to a request for its identity.
#include <raft.h>

#include "common/bson/doc.h"
#include "common/repl/members/addresses.h"

uint64_t identity_raft_id(const bson_t *reply, const char *host) {
  uint64_t id = (uint64_t)doc_i64(reply, "id", 0); // an uninitiated member or an older release reports none
  return id ? id : raft_digest(doc_str(reply, "host", host), (uint64_t)doc_i64(reply, "instance", 0));
}

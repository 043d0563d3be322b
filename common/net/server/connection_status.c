#include "common/net/server/connection_status.h"

#include "common/bson/doc.h"
#include "common/net/server/connection.h"

void connection_status_append(const struct server *s, bson_t *reply) {
  size_t created, current = server_connections(s, &created);
  int64_t active = 0;
  for (const struct connection *c = s->connections; c; c = c->next) active += c->op && !c->closing;
  bson_t *doc = DOC_BEGIN(reply, "connections");
  doc_append_num(doc, "current", (int64_t)current);
  doc_append_num(doc, "available", (int64_t)server_connections_left(s));
  doc_append_num(doc, "totalCreated", (int64_t)created);
  doc_append_num(doc, "active", active);
  bson_append_document_end(reply, doc);
}

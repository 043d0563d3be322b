// See client.h.
#include "common/net/profiling/client.h"

#include "common/bson/doc.h"

enum { CLIENT_BYTES = 1024 }; // drivers keep below 512

void client_note(const struct request *r, const char *router) {
  bson_t said;
  if (!(r->command->flags & CMD_OP_QUERY) || !r->conn || connection_client(r->conn)) return;
  if (!doc_doc(r->body, "client", &said) || said.len > CLIENT_BYTES) return;
  bson_t *client = arena_bson(r->op->arena);
  bson_copy_to_excluding_noinit(&said, client, "mongos", NULL);
  if (router)
    BCON_APPEND(client, "mongos", "{", "host", BCON_UTF8(router), "client", BCON_UTF8(connection_remote(r->conn)), "}");
  connection_set_client(r->conn, client);
}

bool client_metadata(const struct request *r, bson_t *view) {
  if (doc_doc(r->originating ? r->originating : r->body, "$client", view)) return view->len <= 2 * CLIENT_BYTES;
  const bson_t *own = r->conn ? connection_client(r->conn) : NULL;
  if (own) doc_view(view, bson_get_data(own), own->len);
  return own != NULL;
}

const char *client_application(const struct request *r) {
  bson_t client, application;
  if (!client_metadata(r, &client) || !doc_doc(&client, "application", &application)) return NULL;
  return doc_str(&application, "name", NULL);
}

void client_pass_on(const struct request *r, bson_t *body) {
  const bson_t *client = r->conn ? connection_client(r->conn) : NULL;
  if (client && !doc_has(body, "$client")) BSON_APPEND_DOCUMENT(body, "$client", client);
}

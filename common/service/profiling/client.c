// See client.h.
#include "common/service/profiling/client.h"

#include "common/bson/doc.h"
#include "common/service/profiling/secrets.h"

enum { CLIENT_BYTES = 1024 }; // the metadata of drivers is smaller than 512 bytes

void client_note(const struct request *r, const char *router) {
  bson_t said;
  if (!(r->command->flags & CMD_OP_QUERY) || !r->conn || connection_client(r->conn)) return;
  if (!doc_doc(r->body, "client", &said) || said.len > CLIENT_BYTES) return;
  bson_t *client = DOC_WITHOUT(r->op->arena, &said, "mongos");
  if (router)
    BCON_APPEND(client, "mongos", "{", "host", BCON_UTF8(router), "client", BCON_UTF8(connection_remote(r->conn)), "}");
  connection_set_client(r->conn, client);
}

static bool passed_on(const bson_iter_t *it, bson_t *view) {
  const uint8_t *data;
  uint32_t len;
  if (!BSON_ITER_HOLDS_BINARY(it) || strcmp(bson_iter_key(it), "$client") != 0) return false;
  bson_iter_binary(it, NULL, &len, &data);
  return len <= 2 * CLIENT_BYTES && doc_validate(data, len, NULL) && bson_init_static(view, data, len);
}

void client_show_field(bson_t *to, const bson_iter_t *field, bool carried) {
  bson_t client;
  if (!passed_on(field, &client))
    secrets_append_field(to, field, carried);
  else if (!bson_empty(&client))
    BSON_APPEND_DOCUMENT(to, "$client", &client);
}

void client_show_command(bson_t *to, const char *name, const bson_t *command) {
  bool carried = secrets_carried_by(command);
  bson_t *shown = DOC_BEGIN(to, name);
  for (bson_iter_t it = doc_iter(command); bson_iter_next(&it);) client_show_field(shown, &it, carried);
  bson_append_document_end(to, shown);
}

bool client_metadata(const struct request *r, bson_t *view) {
  bson_iter_t it;
  if (doc_get(r->originating ? r->originating : r->body, "$client", &it)) {
    if (!passed_on(&it, view)) return false;
    if (!bson_empty(view)) return true; // an empty $client is only the mark of client_append_mark()
  }
  const bson_t *own = r->conn ? connection_client(r->conn) : NULL;
  if (own) doc_view(view, bson_get_data(own), own->len);
  return own != NULL;
}

const char *client_application(const struct request *r) {
  bson_t client, application;
  if (!client_metadata(r, &client) || !doc_doc(&client, "application", &application)) return NULL;
  return doc_str(&application, "name", NULL);
}

bool client_is_daemon(const struct request *r) {
  const bson_t *client = r->conn ? connection_client(r->conn) : NULL;
  bson_t driver;
  return !r->conn ||
         (client && doc_doc(client, "driver", &driver) && !strcmp(doc_str(&driver, "name", ""), "shardlet"));
}

bool client_is_local(const struct request *r, struct sockaddr_storage *address) {
  struct sockaddr_storage server;
  if (!r->conn || !connection_addresses(r->conn, address, &server)) return false;
  if (address->ss_family == AF_INET6) return IN6_IS_ADDR_LOOPBACK(&((struct sockaddr_in6 *)address)->sin6_addr);
  return address->ss_family == AF_INET &&
         ntohl(((struct sockaddr_in *)address)->sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
}

// Sends the metadata as binary data, so that a shard validates it only when it is needed.
void client_pass_on(const struct request *r, bson_t *body) {
  const bson_t *client = r->conn ? connection_client(r->conn) : NULL;
  if (client && !doc_has(body, "$client"))
    BSON_APPEND_BINARY(body, "$client", BSON_SUBTYPE_BINARY, bson_get_data(client), client->len);
}

void client_append_mark(bson_t *body, const struct request *r) {
  const bson_t empty = BSON_INITIALIZER, *client = r->conn ? connection_client(r->conn) : NULL;
  if (!client) client = &empty;
  if (!doc_has(body, "$client"))
    BSON_APPEND_BINARY(body, "$client", BSON_SUBTYPE_USER, bson_get_data(client), client->len);
}

bool client_has_mark(const struct request *r) {
  bson_value_t v;
  if (!doc_value(r->body, "$client", &v)) return !strcmp(doc_str(r->body, "comment", ""), CLIENT_MARK_COMMENT);
  return v.value_type == BSON_TYPE_BINARY && v.value.v_binary.subtype == BSON_SUBTYPE_USER;
}

#include "common/net/server/http_notice.h"

#include <string.h>

static bool begins_with(const struct buf *request, const char *method) {
  return request->len >= strlen(method) && !memcmp(request->data, method, strlen(method));
}

bool http_notice(const struct buf *request, struct buf *out) {
  static const char text[] = "This port is for MongoDB clients, and the live view needs the router of a sharded "
                             "cluster without access control or TLS.\n";
  bool with_body = begins_with(request, "GET ");
  if (!with_body && !begins_with(request, "HEAD ")) return false;
  buf_printf(out, "HTTP/1.0 200 OK\r\nConnection: close\r\nContent-Type: text/plain\r\nContent-Length: %zu\r\n\r\n%s",
             strlen(text), with_body ? text : "");
  return true;
}

#include "mongos/tools/live_view/key_json.h"

#include <math.h>

#include "common/base/hex.h"
#include "common/sharding/shard_key.h"

static void add_hex(struct buf *to, struct key k) {
  buf_add_byte(to, '"');
  (void)hex_encode((char *)buf_reserve(to, 2 * k.len + 1), k.data, k.len, HEX_LOWER);
  to->len += 2 * k.len;
  buf_add_byte(to, '"');
}

// The values without their names, ends of the key space by their short ones.
static const char *values_text(struct arena *a, const bson_t *key) {
  struct buf text __attribute__((cleanup(buf_cleanup))) = {0};
  bson_iter_t it;
  if (bound_is_all(key, BSON_TYPE_MINKEY)) {
    buf_printf(&text, "Min");
  } else if (bound_is_all(key, BSON_TYPE_MAXKEY)) {
    buf_printf(&text, "Max");
  } else {
    for (bool more = bson_iter_init(&it, key) && bson_iter_next(&it); more;) {
      buf_printf(&text, "%s%s", text.len ? ", " : "", value_text(a, bson_iter_value(&it)));
      more = bson_iter_next(&it);
    }
  }
  return arena_strdup(a, buf_str(&text));
}

static void add_number(struct buf *to, const bson_value_t *v) {
  double n = v && value_is_number(v) ? value_double(v) : NAN;
  if (isfinite(n)) buf_printf(to, ",%.17g", n);
}

void json_place(struct buf *to, struct arena *a, struct key encoded, const bson_value_t *first) {
  buf_add_byte(to, '[');
  add_hex(to, encoded);
  buf_add_byte(to, ',');
  json_text(to, first ? value_text(a, first) : "");
  add_number(to, first);
  buf_add_byte(to, ']');
}

void json_key(struct buf *to, struct arena *a, const bson_t *key) {
  bson_iter_t it;
  buf_add_byte(to, '[');
  add_hex(to, bound_key(a, key));
  buf_add_byte(to, ',');
  json_text(to, values_text(a, key));
  if (bson_iter_init(&it, key) && bson_iter_next(&it)) add_number(to, bson_iter_value(&it));
  buf_add_byte(to, ']');
}

static void add_key_of(struct buf *to, struct arena *a, const char *name, const bson_t *details) {
  bson_t key;
  if (!doc_doc(details, name, &key) || bson_empty(&key)) return;
  buf_printf(to, ",\"%s\":", name);
  json_key(to, a, &key);
}

void json_bounds(struct buf *to, struct arena *a, const bson_t *doc) {
  add_key_of(to, a, "min", doc);
  add_key_of(to, a, "max", doc);
}

const char *bounds_text(struct arena *a, const bson_t *doc) {
  bson_t min, max;
  return arena_printf(a, "[%s, %s)", doc_doc(doc, "min", &min) ? values_text(a, &min) : "?",
                      doc_doc(doc, "max", &max) ? values_text(a, &max) : "?");
}

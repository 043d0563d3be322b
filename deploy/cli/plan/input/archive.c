#include "deploy/cli/plan/input/archive.h"

#include <lzma.h>
#include <string.h>

#include "common/base/map.h"
#include "common/bson/doc.h"
#include "deploy/cli/plan/input/queries.h"

enum { MARKER_BYTES = 4, MAX_COLLECTIONS = 1000000 };
static const char SIGNATURE[] = "\x6d\xe2\x99\x81", TERMINATOR[] = "\xff\xff\xff\xff";

// --- framing ---

static bool has_marker(struct input *s, const char *marker) {
  const uint8_t *data;
  return input_peek(s, MARKER_BYTES, &data) >= MARKER_BYTES && !memcmp(data, marker, MARKER_BYTES);
}

static bool skip_marker(struct input *s, const char *marker) {
  if (!has_marker(s, marker)) return false;
  input_skip(s, MARKER_BYTES);
  return true;
}

[[nodiscard]] static bool read_header(struct input *s, bson_t *view, struct error *err) {
  const uint8_t *data;
  size_t len;
  if (!input_read_document(s, &data, &len, err)) return false;
  doc_view(view, data, len);
  return true;
}

bool archive_has_signature(struct input *s) {
  return has_marker(s, SIGNATURE);
}

bool archive_read_prelude(struct dump *d, struct input *s, struct error *err) {
  bson_t header;
  if (!skip_marker(s, SIGNATURE)) return input_damaged(s, 0, "it has no signature of an archive", err);
  if (!read_header(s, &header, err)) return false;
  if (d) d->parallel = doc_i64(&header, "concurrent_collections", 1);
  while (!skip_marker(s, TERMINATOR)) {
    int64_t offset = input_offset(s);
    if (!read_header(s, &header, err)) return false;
    const char *db = doc_str(&header, "db", NULL), *name = doc_str(&header, "collection", NULL);
    const char *metadata = doc_str(&header, "metadata", "");
    if (!db || !name) return input_damaged(s, offset, "the metadata of a collection has no name", err);
    if (!d) continue;
    if (d->n == MAX_COLLECTIONS) return input_damaged(s, offset, "it lists more than 1,000,000 collections", err);
    struct dump_collection *c = dump_add(d, db, name);
    if (*metadata && !(c->metadata = dump_parse_metadata(d->arena, metadata, strlen(metadata))))
      return input_damaged(s, offset, "the metadata of a collection is not valid JSON", err);
  }
  return true;
}

// --- documents ---

struct part {
  struct dump_collection *collection;
  uint64_t crc;
  bool wanted, ended;
};

struct reading {
  struct input *stream;
  const struct dump_reader *reader;
  struct map *parts; // namespace -> struct part
  struct buf ns;
};

static const char *namespace_of(struct reading *r, const char *db, const char *name) {
  buf_clear(&r->ns);
  buf_printf(&r->ns, "%s.%s", db, name);
  return buf_str(&r->ns);
}

// The prelude lists a time series collection under its own name, but its documents have the name of the buckets.
static struct part *find_part(struct reading *r, const bson_t *header) {
  const char *db = doc_str(header, "db", ""), *name = doc_str(header, "collection", "");
  struct part *p = map_gets(r->parts, namespace_of(r, db, name));
  const char *time_series = time_series_of_buckets(name);
  return p || !time_series ? p : map_gets(r->parts, namespace_of(r, db, time_series));
}

[[nodiscard]] static bool read_block(struct reading *r, struct error *err) {
  struct input *s = r->stream;
  int64_t offset = input_offset(s);
  bson_t header;
  if (!read_header(s, &header, err)) return false;
  struct part *p = find_part(r, &header);
  if (!p || p->ended)
    return input_damaged(s, offset, "a block belongs to no unfinished collection of the archive", err);
  if (doc_bool(&header, "EOF", false)) {
    uint64_t expected = (uint64_t)doc_i64(&header, "CRC", 0); // 0 means that the writer computed none
    if (expected && expected != p->crc) {
      buf_printf(&r->ns, " does not match its checksum");
      return input_damaged(s, offset, buf_str(&r->ns), err);
    }
    if (!skip_marker(s, TERMINATOR)) return input_damaged(s, input_offset(s), "a block has no terminator", err);
    p->ended = true;
    if (p->wanted && r->reader->end) r->reader->end(r->reader->ctx, p->collection);
    return true;
  }
  while (!skip_marker(s, TERMINATOR)) {
    const uint8_t *data;
    size_t len;
    if (!input_read_document(s, &data, &len, err)) return false;
    p->crc = lzma_crc64(data, len, p->crc);
    if (p->wanted) r->reader->document(r->reader->ctx, p->collection, data, len);
  }
  return true;
}

bool archive_read_documents(struct dump *d, const struct dump_file *file, struct input *s,
                            const struct dump_reader *reader, struct error *err) {
  struct reading r = {.stream = s, .reader = reader, .parts = map_new()};
  struct part *parts = arena_zalloc(d->arena, file->n * sizeof *parts);
  const uint8_t *data;
  bool ok = true;
  for (size_t i = 0; i < file->n; i++) {
    struct dump_collection *c = &d->collections[file->first + i];
    parts[i] = (struct part){.collection = c, .wanted = reader->wants(reader->ctx, c)};
    (void)map_puts(r.parts, namespace_of(&r, c->db, c->name), &parts[i]);
  }
  while (ok && input_peek(s, 1, &data)) ok = read_block(&r, err);
  for (size_t i = 0; ok && i < file->n; i++) {
    const struct dump_collection *c = parts[i].collection;
    if (parts[i].ended || dump_is_view(c)) continue;
    ok = input_damaged(s, input_offset(s), arena_printf(d->arena, "it ends before the end of %s.%s", c->db, c->name),
                       err);
  }
  map_free(r.parts, NULL);
  buf_free(&r.ns);
  return ok && input_ok(s, err);
}

// Reads the documents of a dump that dump_listing.c has opened.
#include "deploy/cli/plan/input/dump.h"

#include "deploy/cli/plan/input/archive.h"
#include "deploy/cli/plan/input/json_records.h"

struct reading {
  struct dump *dump;
  const struct dump_reader *reader;
  struct dump_collection *collection;
};

static void deliver(void *reading, const bson_t *doc) {
  const struct reading *r = reading;
  r->reader->document(r->reader->ctx, r->collection, bson_get_data(doc), doc->len);
}

[[nodiscard]] static bool read_bson(const struct reading *r, struct input *s, struct error *err) {
  const uint8_t *data;
  for (size_t len; input_peek(s, 1, &data);) {
    if (!input_read_document(s, &data, &len, err)) return false;
    r->reader->document(r->reader->ctx, r->collection, data, len);
  }
  return input_ok(s, err);
}

// The listing has already read the prelude and the byte order mark of a pipe.
[[nodiscard]] static bool read_stream(struct reading *r, const struct dump_file *file, struct input *s,
                                      struct error *err) {
  struct dump *d = r->dump;
  if (file->format == DUMP_ARCHIVE)
    return (d->pipe || archive_read_prelude(NULL, s, err)) && archive_read_documents(d, file, s, r->reader, err);
  r->collection = &d->collections[file->first];
  if (!r->reader->wants(r->reader->ctx, r->collection)) return true;
  if (file->format == DUMP_EXPORT && !d->pipe) input_decode_text(s);
  if (!(file->format == DUMP_EXPORT ? json_read_export(s, deliver, r, err) : read_bson(r, s, err))) return false;
  if (r->reader->end) r->reader->end(r->reader->ctx, r->collection);
  return true;
}

[[nodiscard]] static bool read_file(void *reading, const struct found_file *found, struct error *err) {
  struct reading *r = reading;
  const struct dump_file *file = map_gets(r->dump->by_path, found->path);
  return !file || read_stream(r, file, found->contents, err);
}

bool dump_read(struct dump *d, const struct dump_reader *reader, struct error *err) {
  struct reading r = {d, reader};
  if (d->pipe) return read_file(&r, &(struct found_file){.path = input_name(d->pipe), .contents = d->pipe}, err);
  return files_walk(&(struct file_walk){d->files, d->progress, d->has_inner_bundles, read_file, &r}, d->path, err);
}

// Lists the collections below a path. A directory can also hold reports and other copies of the dump, so only one kind
// of its files counts: the .bson files, or else the mongodump archives, or else the contents of its bundles, or else
// the JSON exports.
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "deploy/cli/plan/input/archive.h"
#include "deploy/cli/plan/input/json_records.h"
#include "deploy/cli/plan/input/unpack.h"
#include "deploy/cli/plan/input/unsupported.h"
#include "deploy/cli/test/reading.h"
#include "deploy/cli/uri.h"

enum file_kind { FILE_BSON, FILE_METADATA, FILE_ARCHIVE, FILE_EXPORT, FILE_KINDS };

struct listed_file {
  enum file_kind kind;
  const char *path, *stem, *db;
  bool is_bundled;
  bool is_named; // the user has passed this very file
  const bson_t *metadata;
  struct dump *prelude; // the collections of an archive
};

struct listing {
  struct dump *dump;
  struct listed_file **all;
  size_t n, cap;
  struct map *by_stem[FILE_KINDS];
  struct map *loose_exports; // the names of the exports that are in no bundle
};

// --- names ---

static const char *export_stem(struct arena *a, const char *path) {
  static const char *const suffixes[] = {".json", ".jsonl", ".ndjson"};
  const char *stem = NULL;
  for (size_t i = 0; !stem && i < sizeof suffixes / sizeof *suffixes; i++) stem = path_stem(a, path, suffixes[i]);
  return stem;
}

// The database has the name of the file's directory. At the top of a bundle such as shop.tar.gz, it is guessed as shop.
static void find_database(struct arena *a, const struct found_file *found, struct listed_file *f) {
  const char *slash = strrchr(f->path, '/');
  const char *directory = slash ? arena_strndup(a, f->path, (size_t)(slash - f->path)) : ".";
  char *absolute = found->bundle ? NULL : realpath(directory, NULL);
  char *name = arena_strdup(a, basename(absolute ? absolute : directory));
  free(absolute);
  bool is_at_top = found->bundle && !strcmp(directory, found->bundle);
  if (is_at_top) name[strcspn(name, ".")] = 0;
  for (char *c = name; (c = strpbrk(c, ". $\"\\*"));) *c = '_'; // a database name cannot contain these characters
  f->db = *name ? name : "db";
}

// --- recognizing files ---

[[nodiscard]] static bool read_metadata(struct arena *a, struct input *s, const bson_t **metadata, struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  const uint8_t *data;
  input_decode_text(s);
  size_t len = input_peek(s, JSON_MAX_BYTES, &data);
  buf_add(&text, data, len);
  if (!input_ok(s, err)) return false;
  *metadata = dump_parse_metadata(a, buf_str(&text), len);
  return *metadata || input_damaged(s, 0, "it is not a complete JSON document", err);
}

[[nodiscard]] static bool keep(struct listing *l, struct listed_file *f, enum file_kind kind, const char *stem,
                               struct error *err) {
  f->kind = kind;
  f->stem = stem ? stem : f->path;
  ARENA_PUSH(l->dump->arena, l->all, l->n, l->cap, f);
  if (kind == FILE_EXPORT && !f->is_bundled) (void)map_puts(l->loose_exports, basename(f->stem), f);
  const struct listed_file *earlier = map_puts(l->by_stem[kind], f->stem, f);
  return !earlier || strcmp(earlier->path, f->path) != 0 ||
         error_set(err, ERR_OperationFailed, "%s occurs twice in its archive. Unpack the archive first.", f->path);
}

[[nodiscard]] static bool list_text(struct listing *l, struct listed_file *f, struct input *s, struct error *err) {
  const char *stem = export_stem(l->dump->arena, f->path);
  const uint8_t *data;
  if (stem && !strcmp(basename(stem), "prelude")) { // it has only the versions of mongodump and of the server
    files_use(l->dump->files, f->path);
    return true;
  }
  if (f->is_named && !stem && !input_peek(s, 1, &data)) return input_damaged(s, 0, "it is empty", err);
  input_decode_text(s);
  const char *reason = unsupported_export(s);
  if (!reason && (stem || f->is_named)) return keep(l, f, FILE_EXPORT, stem, err);
  files_skip(l->dump->files, f->path, reason ? reason : "has a name that ends with neither .bson nor .json.");
  return true;
}

[[nodiscard]] static bool list_file(void *listing, const struct found_file *found, struct error *err) {
  struct listing *l = listing;
  struct arena *a = l->dump->arena;
  struct input *s = found->contents;
  struct listed_file *f = arena_zalloc(a, sizeof *f);
  const char *stem;
  f->path = arena_strdup(a, found->path);
  f->is_named = l->dump->pipe || !strcmp(f->path, l->dump->path);
  f->is_bundled = found->bundle != NULL;
  find_database(a, found, f);
  if (archive_has_signature(s)) {
    f->prelude = arena_memdup(a, &(struct dump){.arena = a}, sizeof *f->prelude);
    return archive_read_prelude(f->prelude, s, err) && keep(l, f, FILE_ARCHIVE, NULL, err);
  }
  if ((stem = path_stem(a, f->path, ".metadata.json")))
    return read_metadata(a, s, &f->metadata, err) && keep(l, f, FILE_METADATA, stem, err);
  if ((stem = path_stem(a, f->path, ".bson")) || (f->is_named && input_has_document(s)))
    return keep(l, f, FILE_BSON, stem, err);
  return list_text(l, f, s, err);
}

// --- adding collections ---

// Records that a file has the documents of the collections from `first` on.
static void add_file(struct dump *d, const char *path, enum dump_format format, size_t first) {
  struct dump_file file = {format, first, d->n - first};
  for (size_t i = first; i < d->n; i++) d->collections[i].path = path;
  (void)map_puts(d->by_path, path, arena_memdup(d->arena, &file, sizeof file));
  files_use(d->files, path);
}

static struct dump_collection *add_dumped(struct dump *d, const struct listed_file *f) {
  const char *escaped = basename(f->stem); // mongodump writes the special characters of a collection's name as %XX
  const char *name = uri_decode(d->arena, escaped, strlen(escaped));
  if (f->metadata) name = doc_str(f->metadata, "collectionName", name); // mongodump shortens the names of long files
  struct dump_collection *c = dump_add(d, f->db, name);
  c->metadata = f->metadata;
  c->db_is_guess = f->is_named;
  return c;
}

[[nodiscard]] static bool find_metadata(const struct listing *l, struct listed_file *f, struct error *err) {
  const struct listed_file *listed = map_gets(l->by_stem[FILE_METADATA], f->stem);
  const char *beside = f->is_named ? path_with_suffix(l->dump->arena, f->stem, ".metadata.json") : NULL;
  struct progress unused = {0};
  if (listed) f->metadata = listed->metadata;
  if (!beside) return true;
  __attribute__((cleanup(input_cleanup))) struct input *s = files_open(beside, &unused, err);
  files_use(l->dump->files, beside);
  return s && read_metadata(l->dump->arena, s, &f->metadata, err);
}

[[nodiscard]] static bool add_bson(const struct listing *l, struct listed_file *f, struct error *err) {
  struct dump *d = l->dump;
  if (!find_metadata(l, f, err)) return false;
  if (!f->metadata && !strcmp(basename(f->stem), "oplog")) {
    files_skip(d->files, f->path, "is an oplog. A plan needs the .bson files of the collections instead.");
    return true;
  }
  (void)add_dumped(d, f);
  add_file(d, f->path, DUMP_BSON, d->n - 1);
  return true;
}

// Only a view or a time series collection has metadata without a file of documents.
[[nodiscard]] static bool add_metadata(const struct listing *l, const struct listed_file *f, struct error *err) {
  const struct dump_collection described = {.metadata = f->metadata};
  bool has_documents = map_gets(l->by_stem[FILE_BSON], f->stem) != NULL;
  bool stands_alone = dump_is_view(&described) || dump_is_time_series(&described);
  if (f->is_named && !stands_alone) {
    files_skip(l->dump->files, f->path, "holds only metadata. Pass the .bson file or its directory.");
    return true;
  }
  files_use(l->dump->files, f->path);
  if (stands_alone && !has_documents) add_dumped(l->dump, f)->path = f->path;
  return stands_alone || has_documents ||
         error_set(err, ERR_OperationFailed, "The dump is incomplete: %s exists, but %s.bson does not.", f->path,
                   basename(f->stem));
}

static void add_archive(struct dump *d, const struct listed_file *f) {
  size_t first = d->n;
  for (size_t i = 0; i < f->prelude->n; i++) {
    const struct dump_collection *c = &f->prelude->collections[i];
    dump_add(d, c->db, c->name)->metadata = c->metadata;
  }
  d->parallel = BSON_MAX(d->parallel, f->prelude->parallel);
  add_file(d, f->path, DUMP_ARCHIVE, first);
}

// Compass names a file DATABASE.COLLECTION.json.
static void add_export(struct dump *d, const struct listed_file *f) {
  const char *name = basename(f->stem), *dot = strchr(name, '.');
  if (dot && dot > name && dot[1])
    (void)dump_add(d, arena_strndup(d->arena, name, (size_t)(dot - name)), dot + 1);
  else
    dump_add(d, f->db, name)->db_is_guess = true;
  add_file(d, f->path, DUMP_EXPORT, d->n - 1);
}

static void add_unnamed(struct dump *d, const struct listed_file *f) {
  struct dump_collection *c = dump_add(d, "input", "documents");
  c->name_is_guess = c->db_is_guess = true;
  add_file(d, f->path, f->kind == FILE_BSON ? DUMP_BSON : DUMP_EXPORT, d->n - 1);
}

[[nodiscard]] static bool add_listed(const struct listing *l, struct listed_file *f, struct error *err) {
  if (f->kind == FILE_ARCHIVE)
    add_archive(l->dump, f);
  else if (l->dump->pipe && f->stem == f->path)
    add_unnamed(l->dump, f);
  else if (f->kind == FILE_EXPORT)
    add_export(l->dump, f);
  else
    return f->kind == FILE_BSON ? add_bson(l, f, err) : add_metadata(l, f, err);
  return true;
}

// Users often unpack a bundle of exports beside the bundle itself.
static bool is_unpacked_export(const struct listing *l, const struct listed_file *f) {
  return f->kind == FILE_EXPORT && f->is_bundled && map_gets(l->loose_exports, basename(f->stem));
}

// Adds the files of the kinds from `first` to `last`, unless the dump has collections already.
[[nodiscard]] static bool add_kinds(const struct listing *l, enum file_kind first, enum file_kind last,
                                    struct error *err) {
  bool is_superfluous = l->dump->n > 0;
  for (size_t i = 0; i < l->n; i++) {
    struct listed_file *f = l->all[i];
    if (f->kind < first || f->kind > last) continue;
    if (is_superfluous || is_unpacked_export(l, f))
      files_skip(l->dump->files, f->path, "is not part of the dump beside it. Pass it separately to read it.");
    else if (!add_listed(l, f, err))
      return false;
  }
  return true;
}

// --- opening ---

static void close_pipe(void *dump) {
  input_close(((struct dump *)dump)->pipe);
}

// The metadata in a bundle can follow the documents, so a bundle must be read twice.
[[nodiscard]] static bool list_pipe(struct listing *l, struct error *err) {
  struct dump *d = l->dump;
  if (!(d->pipe = files_open(d->path, d->progress, err))) return false;
  arena_on_free(d->arena, close_pipe, d);
  const char *name = input_name(d->pipe), *reason = unsupported_binary_format(d->pipe);
  if (is_bundle(d->pipe)) reason = "is a tar or ZIP archive. Pass it as a file, or pipe mongodump --archive.";
  if (reason) return error_set(err, ERR_OperationFailed, "%s %s", name, reason);
  return list_file(l, &(struct found_file){.path = name, .contents = d->pipe}, err);
}

[[nodiscard]] static bool list_dumps(struct dump *d, struct listing *l, struct error *err) {
  struct progress own = *d->progress; // a compressed tar file is read completely, but other files are not
  struct file_walk walk = {d->files, &own, d->has_inner_bundles, list_file, l};
  *l = (struct listing){.dump = d, .loose_exports = map_in_arena(d->arena)};
  for (int kind = 0; kind < FILE_KINDS; kind++) l->by_stem[kind] = map_in_arena(d->arena);
  bool ok = path_is_pipe(d->path) ? list_pipe(l, err) : files_walk(&walk, d->path, err);
  progress_clear(&own);
  return ok && add_kinds(l, FILE_BSON, FILE_METADATA, err) && add_kinds(l, FILE_ARCHIVE, FILE_ARCHIVE, err);
}

struct dump *dump_open(struct files *files, const char *path, struct progress *progress, struct error *err) {
  struct arena *a = files->arena;
  struct dump *d = arena_alloc(a, sizeof *d);
  struct listing l;
  *d = (struct dump){
      .arena = a, .files = files, .progress = progress, .path = path, .by_path = map_in_arena(a), .parallel = 1};
  progress_expect(progress, path);
  if (!list_dumps(d, &l, err)) return NULL;
  d->has_inner_bundles = !d->n && !d->pipe;
  if (d->has_inner_bundles && !list_dumps(d, &l, err)) return NULL;
  return add_kinds(&l, FILE_EXPORT, FILE_EXPORT, err) ? d : NULL;
}

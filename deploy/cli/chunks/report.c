#include "deploy/cli/chunks/report.h"

#include <string.h>
#include <time.h>

#include "common/base/map.h"
#include "common/bson/doc_array.h"
#include "deploy/cli/text.h"

// Without --all, these limits apply. The help of that option names the first.
enum { MAX_ROWS = 40, MAX_FILES = 3, MAX_VALUE_WIDTH = 36 };
enum { MAX_COLUMNS = 6, TEXT_WIDTH = 100 };

struct report {
  struct arena *arena;
  struct buf *out;
  const bson_t *collection;
  struct report_style style;
};

// --- tables ---

struct table {
  struct line {
    const char *cells[MAX_COLUMNS]; // NULL is an empty cell
  } *lines;
  size_t n, capacity;
  unsigned numeric; // a bit for each column that is aligned to the right
};

static bool starts_character(char byte) {
  return ((uint8_t)byte & 0xc0) != 0x80;
}

static size_t text_width(const char *text) {
  size_t width = 0;
  for (; *text; text++) width += starts_character(*text);
  return width;
}

static void table_add(const struct report *r, struct table *t, struct line line) {
  for (size_t i = 0; i < MAX_COLUMNS; i++) line.cells[i] = text_plain(r->arena, line.cells[i] ? line.cells[i] : "");
  ARENA_PUSH(r->arena, t->lines, t->n, t->capacity, line);
}

// Omits a table that has only its heading.
static void table_print(const struct report *r, const struct table *t) {
  size_t widths[MAX_COLUMNS] = {0};
  if (t->n < 2) return;
  for (const struct line *line = t->lines; line < t->lines + t->n; line++)
    for (size_t i = 0; i < MAX_COLUMNS; i++) widths[i] = BSON_MAX(widths[i], text_width(line->cells[i]));
  buf_add_byte(r->out, '\n');
  for (const struct line *line = t->lines; line < t->lines + t->n; line++) {
    size_t spaces = 0;
    for (size_t i = 0; i < MAX_COLUMNS; i++) {
      size_t padding = widths[i] - text_width(line->cells[i]), before = t->numeric >> i & 1 ? padding : 0;
      spaces += 2 + before;
      if (*line->cells[i]) {
        buf_printf(r->out, "%*s%s", (int)spaces, "", line->cells[i]);
        spaces = 0;
      }
      spaces += padding - before;
    }
    buf_add_byte(r->out, '\n');
  }
}

// --- cells ---

static const char *date_text(struct arena *a, const bson_value_t *v) {
  time_t seconds = v->value.v_datetime / 1000;
  int millis = (int)(v->value.v_datetime % 1000);
  struct tm parts;
  char text[64];
  if (millis < 0 || !gmtime_r(&seconds, &parts) || !strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &parts))
    return value_text(a, v);
  return millis ? arena_printf(a, "%s.%03dZ", text, millis) : arena_printf(a, "%sZ", text);
}

// Omits the constructors of ObjectIds and UUIDs, because a range with two of them would fill the line.
static const char *compact_text(struct arena *a, const bson_value_t *v) {
  if (v->value_type == BSON_TYPE_DATE_TIME) return date_text(a, v);
  const char *text = value_text(a, v);
  if (v->value_type != BSON_TYPE_OID && strncmp(text, "UUID(", strlen("UUID(")) != 0) return text;
  text = strchr(text, '(') + 2;
  return arena_strndup(a, text, strlen(text) - 2);
}

static void add_bound(struct arena *a, const bson_t *range, const char *field, bool all, struct buf *to) {
  bson_t bound;
  bson_iter_t it;
  if (!doc_doc(range, field, &bound) || !bson_iter_init(&it, &bound)) return;
  bool is_compound = bson_count_keys(&bound) > 1;
  for (const char *before = is_compound ? "{" : ""; bson_iter_next(&it); before = ", ") {
    const char *text = compact_text(a, bson_iter_value(&it));
    size_t len = strlen(text);
    if (!all && text_width(text) > MAX_VALUE_WIDTH)
      for (len = MAX_VALUE_WIDTH - strlen("..."); len && !starts_character(text[len]);) len--;
    buf_printf(to, "%s%.*s%s", before, (int)len, text, text[len] ? "..." : "");
  }
  if (is_compound) buf_add_byte(to, '}');
}

const char *chunk_range_text(struct arena *a, const bson_t *range, bool all) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  buf_add_byte(&text, '[');
  add_bound(a, range, "min", all, &text);
  buf_printf(&text, ", ");
  add_bound(a, range, "max", all, &text);
  return arena_printf(a, "%s)", buf_str(&text));
}

static const char *files_cell(const struct report *r, const bson_t *range) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  size_t n;
  const bson_t **files = array_docs(r->arena, range, "files", &n);
  size_t shown = r->style.all || n <= MAX_FILES ? n : MAX_FILES - 1;
  for (size_t i = 0; i < shown; i++) buf_printf(&text, "%s%s", i ? ", " : "", doc_str(files[i], "name", ""));
  if (shown < n) buf_printf(&text, " and %zu more", n - shown);
  return n ? arena_strdup(r->arena, buf_str(&text)) : "-";
}

static const char *shown_path(const struct report *r, const char *path) {
  size_t len = r->style.base ? strlen(r->style.base) : 0;
  return len && !strncmp(path, r->style.base, len) && path[len] == '/' ? path + len + 1 : path;
}

// --- the chunks ---

static void add_ranges(const struct report *r, struct table *t, const char *field, const char *remark) {
  bson_t range;
  for (struct array_reader rows = array_at(r->collection, field); array_next_doc(&rows, &range);) {
    bool known = doc_has(&range, "documents");
    const char *note = doc_bool(&range, "jumbo", false) ? "jumbo" : remark;
    table_add(r, t,
              (struct line){{chunk_range_text(r->arena, &range, r->style.all), doc_str(&range, "version", "-"),
                             doc_str(&range, "shard", ""),
                             known ? text_count(r->arena, doc_i64(&range, "documents", 0), NULL) : "?",
                             known ? files_cell(r, &range) : "?", known ? note : "shard unavailable"}});
  }
}

static void print_ranges(const struct report *r) {
  struct table t = {.numeric = 1 << 3};
  table_add(r, &t, (struct line){{"RANGE", "VERSION", "SHARD", "DOCUMENTS", "FILE"}});
  add_ranges(r, &t, "chunks", NULL);
  add_ranges(r, &t, "incoming", "copy of a running migration");
  add_ranges(r, &t, "orphans", "orphans that await deletion");
  table_print(r, &t);
}

struct totals {
  int64_t ranges, documents, files;
  bool incomplete; // the documents of some range are unknown
};

// Sums the ranges of one shard, or of all shards if `shard` is NULL.
static struct totals sum_ranges(const struct report *r, const char *field, const char *shard) {
  struct totals sum = {0};
  struct map *names = map_new();
  bson_t range, file;
  for (struct array_reader rows = array_at(r->collection, field); array_next_doc(&rows, &range);) {
    if (shard && strcmp(doc_str(&range, "shard", ""), shard) != 0) continue;
    sum.ranges++;
    sum.documents += doc_i64(&range, "documents", 0);
    sum.incomplete |= !doc_has(&range, "documents");
    for (struct array_reader files = array_at(&range, "files"); shard && array_next_doc(&files, &file);)
      (void)map_puts(names, doc_str(&file, "name", ""), names);
  }
  sum.files = (int64_t)map_count(names);
  map_free(names, NULL);
  return sum;
}

static void print_summary(const struct report *r) {
  static const char *const fields[] = {"chunks", "incoming", "orphans"};
  struct arena *a = r->arena;
  struct table t = {.numeric = ~1U};
  bson_t shard;
  table_add(r, &t, (struct line){{"SHARD", "CHUNKS", "FILES", "DOCUMENTS", "INCOMING", "ORPHANS"}});
  for (struct array_reader rows = array_at(r->collection, "shards"); array_next_doc(&rows, &shard);) {
    struct line line = {{doc_str(&shard, "name", ""), "", "?", "?", "?", "?"}};
    struct totals chunks = sum_ranges(r, "chunks", line.cells[0]);
    line.cells[1] = text_count(a, chunks.ranges, NULL);
    if (!doc_has(&shard, "error") && !chunks.incomplete) {
      line.cells[2] = text_count(a, chunks.files, NULL);
      for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        line.cells[3 + i] = text_count(a, sum_ranges(r, fields[i], line.cells[0]).documents, NULL);
    }
    table_add(r, &t, line);
  }
  table_print(r, &t);
}

// --- the shards and the routers ---

static void print_shards(const struct report *r) {
  struct table t = {0};
  bson_t shard;
  table_add(r, &t, (struct line){{"SHARD", "PRIMARY", "DIRECTORY"}});
  for (struct array_reader rows = array_at(r->collection, "shards"); array_next_doc(&rows, &shard);)
    table_add(r, &t,
              (struct line){{doc_str(&shard, "name", ""), doc_str(&shard, "primary", "-"),
                             doc_str(&shard, "error", shown_path(r, doc_str(&shard, "directory", "")))}});
  table_print(r, &t);
}

static const char *table_state_text(const char *state) {
  static const char *const texts[][2] = {
      {"compatible", "valid, but older than a split or a merge"},
      {"invalidated", "will be refreshed before its next use"},
      {"none", "not loaded yet"},
      {"unknown", "unknown, because the router does not respond"},
  };
  for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
    if (!strcmp(state, texts[i][0])) return texts[i][1];
  return state;
}

static void print_routers(const struct report *r) {
  struct table t = {0};
  bson_t router;
  table_add(r, &t, (struct line){{"ROUTER", "VERSION", "ROUTING TABLE"}});
  for (struct array_reader rows = array_at(r->collection, "routers"); array_next_doc(&rows, &router);)
    table_add(r, &t,
              (struct line){{doc_str(&router, "name", ""), doc_str(&router, "version", "-"),
                             table_state_text(doc_str(&router, "table", ""))}});
  table_print(r, &t);
}

static void print_heading(const struct report *r, struct totals chunks) {
  struct arena *a = r->arena;
  const char *ns = text_plain(a, doc_str(r->collection, "ns", ""));
  bson_t key, prefix;
  if (!doc_doc(r->collection, "key", &key)) {
    buf_printf(r->out, "%s is not sharded.\n", ns);
    return;
  }
  buf_printf(r->out, "%s is sharded by %s.", ns, text_plain(a, doc_text(a, &key)));
  if (doc_doc(r->collection, "prefix", &prefix))
    buf_printf(r->out, " %s can hold documents with %s.", text_count(a, chunks.ranges, "chunk"),
               text_plain(a, doc_text(a, &prefix)));
  if (!r->style.one_chunk)
    buf_printf(r->out, " It has %s%s%s.", text_count(a, chunks.ranges, "chunk"), chunks.incomplete ? "" : " with ",
               chunks.incomplete ? "" : text_count(a, chunks.documents, "document"));
  buf_add_byte(r->out, '\n');
}

// The path is alone on the last line, so that a shell can pass it to another program.
static void print_found_file(const struct report *r) {
  bson_t shard;
  struct array_reader shards = array_at(r->collection, "shards");
  if (!array_next_doc(&shards, &shard)) return;
  buf_printf(r->out, "\n%s stores the documents with this key in:\n%s\n",
             text_plain(r->arena, doc_str(&shard, "primary", "")),
             text_plain(r->arena, shown_path(r, doc_str(r->collection, "file", ""))));
}

static void print_forecast(const struct report *r) {
  bson_t balancer;
  if (!doc_doc(r->collection, "balancer", &balancer)) return;
  buf_add_byte(r->out, '\n');
  text_add_wrapped(r->out, text_plain(r->arena, doc_str(&balancer, "text", "")), 0, TEXT_WIDTH);
}

void chunk_report_add(struct buf *out, const bson_t *collection, struct report_style style) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const struct report r = {a, out, collection, style};
  struct totals chunks = sum_ranges(&r, "chunks", NULL);
  bool summarized = !style.all && chunks.ranges + sum_ranges(&r, "orphans", NULL).ranges > MAX_ROWS;
  print_heading(&r, chunks);
  print_forecast(&r);
  if (summarized)
    print_summary(&r);
  else
    print_ranges(&r);
  if (doc_has(collection, "file")) {
    print_found_file(&r);
    return;
  }
  print_shards(&r);
  print_routers(&r);
  if (summarized) buf_printf(out, "\nUse --all to list every chunk, or --find to show one.\n");
}

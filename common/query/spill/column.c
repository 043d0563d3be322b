// See column.h. Full pages stay in memory while the set has room, and later pages are written to disk. Each column
// caches the pages that it has last read from disk.
#include "common/query/spill/column.h"

#include "common/bson/elements.h"
#include "common/bson/writer.h"
#include "common/query/spill/tape.h"
#include "common/query/values.h"

enum { CACHED_PAGES = 4 };

// A page's content is a record. Its value is a document of unnamed fields. Its key has a uint32_t for each row, which
// is the offset of the row's field, or 0 for a missing value.
struct page {
  size_t first;               // the page's first row
  struct tape_record content; // all zero while the page is only on disk
  uint64_t at, end;           // the page's offsets on the tape; `end` is 0 if it stays in memory
};

struct cached_page {
  struct tape_reader reader; // its buffer holds the content; all zero until a page is read
  size_t page;
  uint64_t used;
};

struct columns {
  struct arena *arena;
  struct spill *spill;
  struct tape tape;
  size_t bytes; // the size of the full pages in memory
  bool failed;
  struct error err;
};

struct column {
  struct buf values; // the values of the page that is being filled, without the closing zero
  struct buf places;
  size_t first, n; // the first row of that page, and the number of all rows
  struct columns *all;
  struct page *pages;
  size_t n_pages, cap;
  struct cached_page cache[CACHED_PAGES];
  uint64_t reads;
};

static void free_columns(void *arg) {
  struct columns *all = arg;
  tape_clear(&all->tape);
}

struct columns *columns_new(struct arena *a, struct spill *s) {
  struct columns *all = arena_alloc(a, sizeof *all);
  *all = (struct columns){.arena = a, .spill = s, .tape = tape_empty(s)};
  arena_on_free(a, free_columns, all);
  return all;
}

bool columns_ok(const struct columns *all, struct error *err) {
  if (all->failed && err) *err = all->err;
  return !all->failed;
}

static void free_column(void *arg) {
  struct column *c = arg;
  buf_free(&c->values);
  buf_free(&c->places);
  for (size_t i = 0; i < CACHED_PAGES; i++) buf_free(&c->cache[i].reader.buffer);
}

struct column *column_new(struct columns *all) {
  struct column *c = arena_zalloc(all->arena, sizeof *c);
  c->all = all;
  buf_add_u32le(&c->values, 0); // no reader needs the length
  arena_on_free(all->arena, free_column, c);
  return c;
}

size_t column_length(const struct column *c) {
  return c->n;
}

static bool spend(struct columns *all, size_t work) {
  all->failed = all->failed || !budget_spend(all->spill->budget, work, &all->err);
  return !all->failed;
}

static struct tape_record open_page(const struct column *c) {
  return (struct tape_record){{c->places.data, c->places.len}, {c->values.data, c->values.len + 1}};
}

static uint32_t place_in(struct tape_record content, size_t row) {
  uint32_t place;
  memcpy(&place, content.key.data + row * sizeof place, sizeof place);
  return place;
}

// --- reading ---

static size_t page_of(const struct column *c, size_t row) {
  size_t low = 0;
  for (size_t high = c->n_pages; high - low > 1;) {
    size_t middle = low + (high - low) / 2;
    *(c->pages[middle].first <= row ? &low : &high) = middle;
  }
  return low;
}

static bool fetch(struct column *c, size_t page) {
  struct cached_page *oldest = c->cache;
  for (struct cached_page *p = c->cache; p < c->cache + CACHED_PAGES; p++) {
    if (p->used && p->page == page) {
      p->used = ++c->reads;
      return true;
    }
    if (p->used < oldest->used) oldest = p;
  }
  if (oldest->used) c->pages[oldest->page].content = (struct tape_record){0};
  oldest->page = page;
  oldest->used = ++c->reads;
  oldest->reader.tape = &c->all->tape;
  oldest->reader.at = c->pages[page].at;
  oldest->reader.end = c->pages[page].end;
  c->all->failed = !tape_read(&oldest->reader, &c->pages[page].content, &c->all->err);
  return !c->all->failed;
}

static bson_value_t value_in(struct tape_record content, size_t row) {
  uint32_t place = place_in(content, row);
  struct elements e = elements_in(content.value.data, content.value.len);
  bson_value_t v;
  e.next = place;
  return place && elements_next(&e) && elements_value(&e, &v) ? v : value_missing();
}

bson_value_t column_at(struct column *c, size_t i) {
  if (!spend(c->all, 1)) return value_missing();
  if (i >= c->first) return value_in(open_page(c), i - c->first);
  size_t page = page_of(c, i);
  if (c->pages[page].end && !fetch(c, page)) return value_missing();
  return value_in(c->pages[page].content, i - c->pages[page].first);
}

const bson_t *column_doc(struct column *c, size_t i, bson_t *view) {
  bson_value_t v = column_at(c, i);
  if (value_is_doc(&v))
    doc_view(view, v.value.v_doc.data, v.value.v_doc.data_len);
  else
    bson_init(view);
  return view;
}

// --- adding ---

static bool store_page(struct columns *all, struct page *p, struct tape_record content) {
  size_t bytes = content.key.len + content.value.len;
  if (all->bytes + bytes <= all->spill->memory) {
    all->bytes += bytes;
    content.key.data = arena_memdup(all->arena, content.key.data, content.key.len);
    content.value.data = arena_memdup(all->arena, content.value.data, content.value.len);
    p->content = content;
    return true;
  }
  p->at = tape_end(&all->tape);
  if ((!p->at && !spill_begin(all->spill, &all->err)) || !tape_add(&all->tape, content, &all->err)) return false;
  p->end = tape_end(&all->tape);
  return true;
}

static void close_page(struct column *c) {
  c->pages = arena_grow(c->all->arena, c->pages, c->n_pages, &c->cap, sizeof *c->pages);
  struct page *p = &c->pages[c->n_pages++];
  *p = (struct page){.first = c->first};
  c->all->failed = !store_page(c->all, p, open_page(c));
  c->first = c->n;
  buf_clear(&c->values);
  buf_add_u32le(&c->values, 0);
  buf_clear(&c->places);
}

// A page is smaller than a block, so that it can usually be read with one transfer.
static size_t page_bytes(const struct column *c) {
  return spill_block_bytes(c->all->spill) / 2;
}

static bool add_place(struct column *c, uint32_t place, size_t work) {
  buf_add(&c->places, &place, sizeof place);
  c->n++;
  return spend(c->all, work);
}

bool column_add(struct column *c, bson_value_t v) {
  if (c->all->failed) return false;
  if (c->places.len && c->values.len + c->places.len > page_bytes(c)) close_page(c);
  if (value_is_missing(&v)) return add_place(c, 0, 1);
  uint32_t place = (uint32_t)c->values.len;
  writer_value(&c->values, "", &v);
  return add_place(c, place, 1 + (c->values.len - place) / 128);
}

bool column_repeat(struct column *c) {
  if (c->all->failed) return false;
  if (c->places.len < page_bytes(c)) return add_place(c, place_in(open_page(c), c->n - 1 - c->first), 1);
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_value_t last = column_at(c, c->n - 1);
  return column_add(c, value_copy(a, &last));
}

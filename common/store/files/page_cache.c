// See page_cache.h.
#include "common/store/files/page_cache.h"

#include <endian.h>
#include <limits.h>
#include <sqlite3.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/buf.h"
#include "common/base/invariant.h"
#include "common/base/memory.h"
#include "common/base/memory_shares.h"
#include "common/store/files/slab.h"

enum {
  PAGE_BYTES = 4096,
  EXTRA_BYTES = 256, // for SQLite's own header of a page
  FIRST_BUCKETS = 16,
  CACHE_LINE = 64,
  PREFETCH_BYTES = 10 * CACHE_LINE,
  SCAN_GAP = 16,                          // pages of indexes that may lie between two consecutive pages of a table
  LOCK_PAGE = (1 << 30) / PAGE_BYTES + 1, // SQLite gives a page this number briefly while it reorders pages
  FILE_PAGES_FIELD = 28,                  // the offset in the first page at which SQLite stores the number of pages
  RECENT_READS = 64,                      // a scan has left a page after this many further reads
  REPLACED_DIVISOR = 8,
  LEAST_SLABS = 2, // the cache may have them even if no memory is spare
};

struct page {
  sqlite3_pcache_page handle; // must be first
  struct page *next;          // in its hash bucket, or in the free list of its slab
  unsigned key;
  bool pinned;
  bool scanned;        // it is evicted first
  uint16_t read_at;    // the low bits of pool.reads when it was read
  struct cache *cache; // NULL = free
  struct slab *slab;
  struct page *newer, *older; // in the LRU list, if it is not pinned
  alignas(8) uint8_t extra[EXTRA_BYTES];
  uint8_t data[PAGE_BYTES];
};

// The remainder of a slab is not empty, which matters because SQLite may read a few bytes beyond a damaged page.
enum { SLAB_PAGES = (SLAB_BYTES - 1) / sizeof(struct page) };

struct slab {
  struct page *pages, *free;
  size_t touched; // the pages from here on have never been used
  size_t position;
};

struct cache {         // of one connection
  sqlite3_pcache *own; // SQLite's cache, if the connection does not share ours
  struct page **buckets;
  unsigned n_buckets, n_pages;
  unsigned highest; // no key is higher, except LOCK_PAGE
  unsigned fetched; // the key of the last page that SQLite requested
  uint8_t *scanned; // has a bit for each page that a scan has read since the idle period `scanned_since`
  size_t scanned_bytes, scanned_since;
};

static struct {
  struct slab **slabs;
  size_t n_slabs, slabs_cap;
  size_t first_free; // the slabs before this one are full
  struct page *newest, *oldest;
  size_t pinned, clean, most_clean, most, accesses; // these are all numbers of pages
  size_t least_clean;                               // the initial value of most_clean
  size_t clean_ceiling;                             // up to which most_clean may grow
  size_t configured;                                // the value of `most` if enough memory is spare
  size_t reads, replaced; // the pages read from files, and those that scans have replaced in this period
  size_t idle_periods, evictions;
  struct page *added; // the newest page until it is read or discarded, or NULL
  bool added_by_eviction;
  bool forces_spills;
} pool;

static sqlite3_pcache_methods2 standard;
static thread_local bool sharing;

// --- slabs ---

static size_t pages_with_spare(int64_t spare_bytes, size_t least, size_t most) {
  int64_t slabs = (int64_t)pool.n_slabs + spare_bytes / SLAB_BYTES;
  size_t pages = slabs > 0 ? (size_t)slabs * SLAB_PAGES : 0;
  if (pages < least) pages = least;
  return pages < most ? pages : most;
}

static void adapt_limits(void) {
  struct spare_memory spare = memory_spare();
  pool.most = pages_with_spare(spare.usual, (size_t)LEAST_SLABS * SLAB_PAGES, pool.configured);
  pool.clean_ceiling = pages_with_spare(spare.extra, pool.least_clean, pool.most);
}

static void add_slab(void) {
  if (pool.n_slabs + 1 >= LEAST_SLABS) adapt_limits();
  struct memory_account *account = memory_charge_to(NULL);
  struct slab *s = object_new(sizeof *s);
  *s = (struct slab){.pages = slab_map(pool.n_slabs), .position = pool.n_slabs};
  ARRAY_PUSH(pool.slabs, pool.n_slabs, pool.slabs_cap, s);
  memory_charge_to(account);
}

// Takes a free page from the oldest slab that has one, so that the newer slabs can be released.
static struct page *take_free_page(void) {
  for (;; pool.first_free++) {
    if (pool.first_free == pool.n_slabs) add_slab();
    struct slab *s = pool.slabs[pool.first_free];
    struct page *p = s->free;
    if (p)
      s->free = p->next;
    else if (s->touched < SLAB_PAGES)
      p = &s->pages[s->touched++];
    else
      continue;
    p->slab = s;
    return p;
  }
}

// --- the LRU list ---

static void pin(struct page *p) {
  if (p->pinned) return;
  *(p->newer ? &p->newer->older : &pool.newest) = p->older;
  *(p->older ? &p->older->newer : &pool.oldest) = p->newer;
  p->pinned = true;
  pool.clean--;
  pool.pinned++;
}

static void unpin(struct page *p) {
  p->newer = p->scanned ? pool.oldest : NULL;
  p->older = p->scanned ? NULL : pool.newest;
  *(p->newer ? &p->newer->older : &pool.newest) = p;
  *(p->older ? &p->older->newer : &pool.oldest) = p;
  p->pinned = false;
  pool.pinned--;
  pool.clean++;
}

// --- the hash table of a connection ---

static struct page **bucket(const struct cache *c, unsigned key) {
  return &c->buckets[key & (c->n_buckets - 1)];
}

static struct page *find(const struct cache *c, unsigned key) {
  struct page *p = *bucket(c, key);
  while (p && p->key != key) p = p->next;
  return p;
}

static void link_page(struct cache *c, struct page *p) {
  p->next = *bucket(c, p->key);
  *bucket(c, p->key) = p;
  if (p->key > c->highest && p->key != LOCK_PAGE) c->highest = p->key;
}

static void unlink_page(struct page *p) {
  struct page **at = bucket(p->cache, p->key);
  while (*at != p) at = &(*at)->next;
  *at = p->next;
}

static void resize(struct cache *c, unsigned n_buckets) {
  struct page **old = c->buckets;
  unsigned n_old = c->n_buckets;
  c->buckets = calloc(n_buckets, sizeof(struct page *));
  if (!c->buckets) memory_exhausted(n_buckets * sizeof(struct page *));
  c->n_buckets = n_buckets;
  for (unsigned i = 0; i < n_old; i++) {
    for (struct page *p = old[i], *next; p; p = next) {
      next = p->next;
      link_page(c, p);
    }
  }
  free(old);
}

static void discard(struct page *p) {
  pin(p);
  pool.pinned--;
  if (p == pool.added) pool.added = NULL;
  unlink_page(p);
  p->cache->n_pages--;
  p->cache = NULL;
  p->next = p->slab->free;
  p->slab->free = p;
  if (p->slab->position < pool.first_free) pool.first_free = p->slab->position;
}

static void discard_from(struct cache *c, unsigned limit) {
  struct page *moved = limit <= LOCK_PAGE ? find(c, LOCK_PAGE) : NULL;
  if (moved) discard(moved);
  if (limit > c->highest) return;
  for (unsigned i = 0; i < c->n_buckets; i++) {
    for (struct page *p = c->buckets[i], *next; p; p = next) {
      next = p->next;
      if (p->key >= limit) discard(p);
    }
  }
  c->highest = limit ? limit - 1 : 0;
}

static struct page *add_page(struct cache *c, unsigned key) {
  size_t used = pool.pinned + pool.clean;
  bool must_grow = used >= pool.n_slabs * SLAB_PAGES;
  pool.added_by_eviction = pool.oldest && (used >= pool.most || (must_grow && pool.clean >= pool.most_clean));
  if (pool.added_by_eviction) discard(pool.oldest);
  pool.evictions += pool.added_by_eviction;
  if (c->n_pages >= c->n_buckets) resize(c, 2 * c->n_buckets);
  struct page *p = take_free_page();
  p->handle = (sqlite3_pcache_page){.pBuf = p->data, .pExtra = p->extra};
  *(void **)p->extra = NULL; // tells SQLite that the page is new
  p->key = key;
  p->cache = c;
  p->pinned = true;
  p->scanned = false;
  pool.added = p;
  pool.pinned++;
  c->n_pages++;
  link_page(c, p);
  return p;
}

// --- SQLite's interface ---

static struct cache *cache_of(sqlite3_pcache *handle) {
  return (struct cache *)handle;
}

static sqlite3_pcache *on_create(int page_bytes, int extra_bytes, int purgeable) {
  struct cache *c = calloc(1, sizeof *c);
  if (!c) return NULL;
  if (sharing && purgeable && page_bytes == PAGE_BYTES && extra_bytes <= EXTRA_BYTES) {
    resize(c, FIRST_BUCKETS);
    return (sqlite3_pcache *)c;
  }
  c->own = standard.xCreate(page_bytes, extra_bytes, purgeable);
  if (c->own) return (sqlite3_pcache *)c;
  free(c);
  return NULL;
}

static void on_size(sqlite3_pcache *handle, int pages) {
  if (cache_of(handle)->own) standard.xCachesize(cache_of(handle)->own, pages);
}

static int on_count(sqlite3_pcache *handle) {
  struct cache *c = cache_of(handle);
  return c->own ? standard.xPagecount(c->own) : (int)c->n_pages;
}

// A scan reads the whole page, beginning at its end. Unless this is inlined, gcc removes the call as having no effect.
__attribute__((always_inline)) static inline void prefetch_page(const struct page *p) {
  for (ptrdiff_t at = sizeof *p - 1; p && at >= 0; at -= CACHE_LINE) __builtin_prefetch((const uint8_t *)p + at, 0, 2);
}

// If `create` is IF_EASY and the result is NULL, SQLite spills a dirty page and calls again with ALWAYS.
static sqlite3_pcache_page *on_fetch(sqlite3_pcache *handle, unsigned key, int create) {
  enum { NEVER, IF_EASY, ALWAYS };
  struct cache *c = cache_of(handle);
  if (c->own) return standard.xFetch(c->own, key, create);
  if (create == IF_EASY && pool.forces_spills) return NULL;
  pool.accesses++;
  struct page *p = *bucket(c, key);
  // SQLite reads its header and the page's cell pointers next. Prefetching them overlaps several cache misses.
  for (size_t at = 0; p && at < PREFETCH_BYTES; at += CACHE_LINE) __builtin_prefetch((const uint8_t *)p + at);
  // A search comes from a root page, which has a low number. A scan most often continues with the following page.
  if (p && key > c->fetched && key - c->fetched <= SCAN_GAP && c->fetched > SCAN_GAP) {
    if (key != c->fetched + 1) prefetch_page(p);
    prefetch_page(*bucket(c, key + 1));
  }
  c->fetched = key;
  p = find(c, key);
  if (p) {
    if (p->scanned && (uint16_t)(pool.reads - p->read_at) > RECENT_READS) p->scanned = false;
    pin(p);
    return &p->handle;
  }
  if (create == NEVER || (create == IF_EASY && pool.pinned >= pool.most - pool.most / 16)) return NULL;
  return &add_page(c, key)->handle;
}

static void on_unpin(sqlite3_pcache *handle, sqlite3_pcache_page *page, int unwanted) {
  if (cache_of(handle)->own)
    standard.xUnpin(cache_of(handle)->own, page, unwanted);
  else if (unwanted || pool.pinned + pool.clean > pool.most)
    discard((struct page *)page);
  else
    unpin((struct page *)page);
}

static void on_rekey(sqlite3_pcache *handle, sqlite3_pcache_page *page, unsigned from, unsigned to) {
  struct cache *c = cache_of(handle);
  if (c->own) {
    standard.xRekey(c->own, page, from, to);
    return;
  }
  struct page *p = (struct page *)page, *replaced = find(c, to);
  if (replaced && replaced != p) discard(replaced);
  unlink_page(p);
  p->key = to;
  link_page(c, p);
}

static void on_truncate(sqlite3_pcache *handle, unsigned limit) {
  if (cache_of(handle)->own)
    standard.xTruncate(cache_of(handle)->own, limit);
  else
    discard_from(cache_of(handle), limit);
}

static void on_destroy(sqlite3_pcache *handle) {
  struct cache *c = cache_of(handle);
  if (c->own)
    standard.xDestroy(c->own);
  else
    discard_from(c, 0);
  INVARIANT(!c->n_pages);
  free(c->scanned);
  free(c->buckets);
  free(c);
}

static void on_shrink(sqlite3_pcache *handle) {
  if (cache_of(handle)->own) standard.xShrink(cache_of(handle)->own);
}

// --- the store's interface ---

void page_cache_install(void) {
  if (standard.xCreate || sqlite3_config(SQLITE_CONFIG_GETPCACHE2, &standard) != SQLITE_OK) return;
  sqlite3_pcache_methods2 methods = standard;
  methods.xCreate = on_create;
  methods.xCachesize = on_size;
  methods.xPagecount = on_count;
  methods.xFetch = on_fetch;
  methods.xUnpin = on_unpin;
  methods.xRekey = on_rekey;
  methods.xTruncate = on_truncate;
  methods.xDestroy = on_destroy;
  methods.xShrink = on_shrink;
  (void)sqlite3_config(SQLITE_CONFIG_PCACHE2, &methods);
}

void page_cache_set_limits(size_t clean_bytes, size_t total_bytes) {
  pool.most_clean = pool.least_clean = clean_bytes / sizeof(struct page);
  pool.most = pool.clean_ceiling = pool.configured = total_bytes / sizeof(struct page);
}

size_t page_cache_adapt(void) {
  adapt_limits();
  // Only the growth by reads is taken back for lack of extra memory. A bulk load keeps the slabs of its dirty pages.
  bool has_grown_too_far = pool.most_clean > pool.clean_ceiling && pool.most_clean > pool.least_clean;
  if (has_grown_too_far)
    pool.most_clean = pool.clean_ceiling > pool.least_clean ? pool.clean_ceiling : pool.least_clean;
  size_t pages = has_grown_too_far ? pool.clean_ceiling : pool.most;
  return (pages + SLAB_PAGES - 1) / SLAB_PAGES * SLAB_BYTES;
}

void page_cache_share(bool share) {
  sharing = share;
}

void page_cache_force_spills(bool force) {
  pool.forces_spills = force;
}

static bool file_fits(const struct cache *c) {
  const struct page *first = find(c, 1); // it is pinned during a transaction
  uint32_t pages = 0;
  if (first) memcpy(&pages, first->data + FILE_PAGES_FIELD, sizeof pages);
  return be32toh(pages) < pool.clean_ceiling && c->highest < pool.clean_ceiling;
}

// Records that a scan has read the page. Returns true if a scan has read it before.
static bool is_scanned_again(const struct page *p) {
  struct cache *c = p->cache;
  size_t at = p->key / CHAR_BIT;
  uint8_t bit = (uint8_t)(1u << p->key % CHAR_BIT);
  if (c->scanned_since != pool.idle_periods) c->scanned_bytes = 0;
  c->scanned_since = pool.idle_periods;
  if (at >= c->scanned_bytes) {
    size_t bytes = 2 * (at + 1);
    uint8_t *grown = realloc(c->scanned, bytes);
    if (!grown) memory_exhausted(bytes);
    memset(grown + c->scanned_bytes, 0, bytes - c->scanned_bytes);
    c->scanned = grown;
    c->scanned_bytes = bytes;
  }
  bool again = c->scanned[at] & bit;
  c->scanned[at] |= bit;
  return again;
}

void page_cache_note_read(const void *data, bool by_scan) {
  struct page *p = pool.added;
  if (!p || data != p->data) return;
  pool.added = NULL;
  p->read_at = (uint16_t)++pool.reads;
  if (by_scan && !is_scanned_again(p)) {
    p->scanned = true;
    return;
  }
  // A load can leave more clean pages than the limit. Raising it to them page by page would waste whole scans.
  if (by_scan) pool.most_clean = MAX(pool.most_clean, MIN(pool.clean, pool.clean_ceiling));
  bool may_grow = pool.most_clean < pool.clean_ceiling;
  if (may_grow && pool.clean + RECENT_READS >= pool.most_clean) pool.most_clean++;
  if (!by_scan) return;
  bool replaces =
      !may_grow && pool.added_by_eviction && pool.replaced < pool.most / REPLACED_DIVISOR && file_fits(p->cache);
  pool.replaced += replaces;
  p->scanned = !replaces;
}

void page_cache_begin_period(bool idle) {
  pool.replaced = 0;
  if (!idle) return;
  pool.most_clean = pool.least_clean;
  pool.idle_periods++;
}

static bool has_pinned_page(const struct slab *s) {
  for (size_t i = 0; i < s->touched; i++) {
    if (s->pages[i].cache && s->pages[i].pinned) return true;
  }
  return false;
}

bool page_cache_release_slab(size_t bytes) {
  size_t at = pool.n_slabs, kept = (bytes + SLAB_BYTES - 1) / SLAB_BYTES;
  while (at > kept && has_pinned_page(pool.slabs[at - 1])) at--;
  if (at <= kept) return false;
  struct slab *s = pool.slabs[--at];
  for (size_t i = 0; i < s->touched; i++) {
    if (s->pages[i].cache) discard(&s->pages[i]);
  }
  pool.slabs[at] = pool.slabs[--pool.n_slabs];
  pool.slabs[at]->position = at;
  if (at < pool.first_free) pool.first_free = at;
  slab_unmap(s->pages);
  free(s);
  return true;
}

struct page_cache_stats page_cache_stats(void) {
  return (struct page_cache_stats){.bytes = pool.n_slabs * SLAB_BYTES,
                                   .limit = pool.most * sizeof(struct page),
                                   .clean_limit = pool.most_clean * sizeof(struct page),
                                   .pinned_pages = pool.pinned,
                                   .pages = pool.pinned + pool.clean,
                                   .page_bytes = PAGE_BYTES,
                                   .accesses = pool.accesses,
                                   .reads = pool.reads,
                                   .evictions = pool.evictions};
}

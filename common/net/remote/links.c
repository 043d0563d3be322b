#include "common/net/remote/links.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "common/base/map.h"

static const struct link_row *own_row; // NULL without a launcher
static struct map *_Atomic cut_hosts;  // NULL until the first cut, so that ordinary traffic takes no lock
static struct map *_Atomic delays;     // NULL while there are none, for the same reason
static _Atomic int64_t longest_delay_ms;
static pthread_mutex_t hosts_lock = PTHREAD_MUTEX_INITIALIZER;

struct link_row *links_create(size_t rows, int *fd) {
  size_t bytes = rows * sizeof(struct link_row);
  struct rlimit file_size; // a larger file would raise SIGXFSZ
  if (getrlimit(RLIMIT_FSIZE, &file_size) != 0 || file_size.rlim_cur < bytes) return NULL;
  *fd = memfd_create("shardlet-links", MFD_CLOEXEC);
  if (*fd < 0) return NULL;
  void *table = MAP_FAILED;
  if (ftruncate(*fd, (off_t)bytes) == 0) table = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, *fd, 0);
  if (table != MAP_FAILED) return table;
  (void)close(*fd);
  return NULL;
}

bool link_row_get(const struct link_row *row, uint16_t port) {
  return row->ports[port / 8] & (1U << (port % 8));
}

void link_row_set(struct link_row *row, uint16_t port, bool cut) {
  if (link_row_get(row, port) != cut) row->ports[port / 8] ^= (unsigned char)(1U << (port % 8));
}

void links_inherit(void) {
  const char *text = getenv(LINKS_VARIABLE);
  if (!text) return;
  char *end;
  int fd = (int)strtol(text, &end, 10);
  if (*end != ':') return;
  size_t row = strtoul(end + 1, NULL, 10);
  const struct link_row *table = mmap(NULL, (row + 1) * sizeof *table, PROT_READ, MAP_SHARED, fd, 0);
  if (table == MAP_FAILED) return;
  own_row = &table[row];
  (void)close(fd);
}

void link_set_cut(const char *host, bool cut) {
  (void)pthread_mutex_lock(&hosts_lock);
  if (!cut_hosts) cut_hosts = map_new();
  if (cut)
    (void)map_puts(cut_hosts, host, cut_hosts);
  else
    (void)map_removes(cut_hosts, host);
  (void)pthread_mutex_unlock(&hosts_lock);
}

bool link_is_cut(const char *host, uint16_t port) {
  if (own_row) return link_row_get(own_row, port);
  if (!cut_hosts) return false;
  (void)pthread_mutex_lock(&hosts_lock);
  bool cut = map_gets(cut_hosts, host) != NULL;
  (void)pthread_mutex_unlock(&hosts_lock);
  return cut;
}

// A launcher's daemons share one machine, and a configuration can give that machine any name.
static const char *delay_key(const char *host) {
  const char *port = own_row ? strrchr(host, ':') : nullptr;
  return port ? port : host;
}

void links_set_delays(const struct link_delay *list, size_t n, int64_t longest_ms) {
  longest_delay_ms = longest_ms;
  struct map *next = n ? map_new() : nullptr;
  for (size_t i = 0; i < n; i++) {
    int64_t *ms = object_new(sizeof *ms);
    *ms = list[i].ms;
    free(map_puts(next, delay_key(list[i].host), ms));
  }
  (void)pthread_mutex_lock(&hosts_lock);
  map_free(atomic_exchange(&delays, next), free);
  (void)pthread_mutex_unlock(&hosts_lock);
}

int64_t link_delay_ms(const char *host) {
  if (!delays) return 0;
  (void)pthread_mutex_lock(&hosts_lock);
  const int64_t *found = delays ? map_gets(delays, delay_key(host)) : nullptr;
  int64_t ms = found ? *found : 0;
  (void)pthread_mutex_unlock(&hosts_lock);
  return ms;
}

int64_t link_longest_delay_ms(void) {
  return longest_delay_ms;
}

#include "common/net/remote/links.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/base/map.h"

static const struct link_row *own_row; // NULL without a launcher
static struct map *_Atomic cut_hosts;  // NULL until the first cut, so that ordinary traffic takes no lock
static pthread_mutex_t cut_hosts_lock = PTHREAD_MUTEX_INITIALIZER;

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
  (void)pthread_mutex_lock(&cut_hosts_lock);
  if (!cut_hosts) cut_hosts = map_new();
  if (cut)
    (void)map_puts(cut_hosts, host, cut_hosts);
  else
    (void)map_removes(cut_hosts, host);
  (void)pthread_mutex_unlock(&cut_hosts_lock);
}

bool link_is_cut(const char *host, uint16_t port) {
  if (own_row) return link_row_get(own_row, port);
  if (!cut_hosts) return false;
  (void)pthread_mutex_lock(&cut_hosts_lock);
  bool cut = map_gets(cut_hosts, host) != NULL;
  (void)pthread_mutex_unlock(&cut_hosts_lock);
  return cut;
}

// See disk.h.
#include "tests/simulator/kernel/disk.h"

enum { SECTOR = 512 };

struct file_change {
  struct file_change *next;
  uint64_t number;
  bool truncates; // to `offset`
  size_t offset, length;
  char data[];
};

struct name_change {
  struct name_change *next;
  uint64_t number;
  struct inode *directory, *inode;
  bool with_previous;
  char name[NAME_BYTES];
};

enum loss { LOSES_ALL, LOSES_NOTHING, LOSES_WRITES, LOSES_SECTORS, LOSSES };

static int64_t allocated(size_t length) {
  return (int64_t)((length + DISK_BLOCK - 1) / DISK_BLOCK * DISK_BLOCK);
}

static void bytes_resize(struct bytes *b, size_t length) {
  if (length > b->capacity) {
    b->capacity = length + length / 2;
    b->data = kernel_resize(b->data, b->capacity);
  }
  if (length > b->length) memset(b->data + b->length, 0, length - b->length);
  b->length = length;
}

static void bytes_write(struct bytes *b, const void *data, size_t n, size_t offset) {
  if (offset + n > b->length) bytes_resize(b, offset + n);
  if (n) memcpy(b->data + offset, data, n);
}

// --- inodes ---

struct inode *inode_new(struct disk *d, bool is_directory) {
  if (d->used_files >= d->machine->disk_files || (is_directory && d->used_bytes >= d->machine->disk_bytes)) {
    errno = ENOSPC;
    return NULL;
  }
  struct inode *node = kernel_allocate(sizeof *node);
  *node = (struct inode){.disk = d, .next = d->inodes, .number = ++d->last_number, .is_directory = is_directory};
  node->changes_end = &node->changes;
  d->used_files++;
  return d->inodes = node;
}

// Returns NULL if the file has no unsynced change up to `last_change`.
static struct file_change *take_change(struct inode *node, uint64_t last_change) {
  struct file_change *c = node->changes;
  if (!c || c->number > last_change) return NULL;
  node->changes = c->next;
  if (!c->next) node->changes_end = &node->changes;
  return c;
}

static void unreference(struct inode *node) {
  if (!node || --node->references) return;
  for (struct file_change *c; (c = take_change(node, UINT64_MAX));) free(c);
  free(node->content.data);
  free(node->durable_content.data);
  node->content = node->durable_content = (struct bytes){0};
}

static void free_space_if_unused(struct inode *node) {
  if (node->links || node->opened) return;
  node->disk->used_bytes -= allocated(node->content.length);
  node->disk->used_files--;
}

void inode_open(struct inode *node) {
  node->opened++;
  node->references++;
}

void inode_close(struct inode *node) {
  node->opened--;
  free_space_if_unused(node);
  unreference(node);
}

static void add_change(struct inode *node, bool truncates, const void *data, size_t n, size_t offset) {
  trace_add(node->number + offset + n);
  struct file_change *c = kernel_resize(NULL, sizeof *c + n);
  *c = (struct file_change){.number = ++node->disk->last_change, .truncates = truncates, .offset = offset, .length = n};
  if (n) memcpy(c->data, data, n);
  *node->changes_end = c;
  node->changes_end = &c->next;
}

ssize_t inode_write(struct inode *node, const void *data, size_t n, size_t offset) {
  struct disk *d = node->disk;
  int64_t before = allocated(node->content.length), room = d->machine->disk_bytes - d->used_bytes;
  size_t limit = (size_t)(before + (room > 0 ? room / DISK_BLOCK * DISK_BLOCK : 0));
  if (offset >= limit) return fail_with(ENOSPC);
  if (n > limit - offset) n = limit - offset;
  add_change(node, false, data, n, offset);
  bytes_write(&node->content, data, n, offset);
  d->used_bytes += allocated(node->content.length) - before;
  return (ssize_t)n;
}

void inode_truncate(struct inode *node, size_t length) {
  add_change(node, true, NULL, 0, length);
  node->disk->used_bytes += allocated(length) - allocated(node->content.length);
  bytes_resize(&node->content, length);
}

static void persist_change(struct inode *node, const struct file_change *c) {
  if (c->truncates)
    bytes_resize(&node->durable_content, c->offset);
  else
    bytes_write(&node->durable_content, c->data, c->length, c->offset);
}

// --- directories ---

struct inode *directory_find(const struct inode *directory, const char *name) {
  for (const struct entry *e = directory->entries; e; e = e->next)
    if (!strcmp(e->name, name)) return e->inode;
  return NULL;
}

// Returns the inode that the name referred to. The caller receives that reference.
static struct inode *entries_set(struct entry **link, const char *name, struct inode *node) {
  while (*link && strcmp((*link)->name, name) != 0) link = &(*link)->next;
  if (!*link) {
    *link = kernel_allocate(sizeof **link);
    (void)snprintf((*link)->name, NAME_BYTES, "%s", name);
  }
  struct entry *e = *link;
  struct inode *previous = e->inode;
  e->inode = node;
  if (node) {
    node->references++;
  } else {
    *link = e->next;
    free(e);
  }
  return previous;
}

void directory_set(struct inode *directory, const char *name, struct inode *node, bool with_previous) {
  struct disk *d = directory->disk;
  struct name_change *c = kernel_allocate(sizeof *c);
  *c = (struct name_change){NULL, ++d->last_change, directory, node, with_previous};
  (void)snprintf(c->name, NAME_BYTES, "%s", name);
  *d->changes_end = c;
  d->changes_end = &c->next;
  if (node) node->links++;
  if (node) node->references++;
  struct inode *previous = entries_set(&directory->entries, name, node);
  if (!previous) return;
  previous->links--;
  free_space_if_unused(previous);
  unreference(previous);
}

static void end_name_change(struct disk *d, struct name_change **link, bool persists) {
  struct name_change *c = *link;
  *link = c->next;
  if (!c->next) d->changes_end = link;
  if (persists) unreference(entries_set(&c->directory->durable_entries, c->name, c->inode));
  unreference(c->inode);
  free(c);
}

void inode_sync(struct inode *node, uint64_t last_change) {
  for (struct file_change *c; (c = take_change(node, last_change)); free(c)) persist_change(node, c);
  if (!node->is_directory) return;
  for (struct name_change **link = &node->disk->changes; *link && (*link)->number <= last_change;) {
    if ((*link)->directory == node)
      end_name_change(node->disk, link, true);
    else
      link = &(*link)->next;
  }
}

// --- the disk ---

struct disk *disk_new(struct machine *m) {
  struct disk *d = kernel_allocate(sizeof *d);
  *d = (struct disk){.machine = m, .changes_end = &d->changes, .used_files = INT32_MIN, .used_bytes = INT32_MIN};
  d->root = inode_new(d, true);
  inode_open(d->root);
  directory_set(d->root, &DISK_PATH[1], inode_new(d, true), false);
  inode_sync(d->root, UINT64_MAX);
  d->used_files = d->used_bytes = 0;
  return d;
}

int64_t machine_used_bytes(const struct machine *m) {
  return m->disk->used_bytes;
}

int64_t machine_used_files(const struct machine *m) {
  return m->disk->used_files;
}

static const struct inode *durable_child(const struct inode *directory, const char *name) {
  for (const struct entry *e = directory ? directory->durable_entries : NULL; e; e = e->next)
    if (!strcmp(e->name, name)) return e->inode;
  return NULL;
}

static void each_durable_file(const struct inode *directory,
                              void (*fn)(void *ctx, const char *name, const void *data, size_t length), void *ctx) {
  for (const struct entry *e = directory ? directory->durable_entries : NULL; e; e = e->next) {
    if (e->inode->is_directory)
      each_durable_file(e->inode, fn, ctx);
    else
      fn(ctx, e->name, e->inode->durable_content.data, e->inode->durable_content.length);
  }
}

void machine_each_durable_file(const struct machine *m, const char *directory,
                               void (*fn)(void *ctx, const char *name, const void *data, size_t length), void *ctx) {
  each_durable_file(durable_child(durable_child(m->disk->root, &DISK_PATH[1]), directory), fn, ctx);
}

static void persist_sectors(struct inode *node, const struct file_change *c) {
  for (size_t from = 0, to; from < c->length; from = to) {
    to = from + SECTOR - (c->offset + from) % SECTOR;
    if (to > c->length) to = c->length;
    if (!random_one_in(4)) bytes_write(&node->durable_content, c->data + from, to - from, c->offset + from);
  }
}

static void revert_to_durable(struct inode *node, enum loss loss) {
  for (struct file_change *c; (c = take_change(node, UINT64_MAX)); free(c)) {
    if (loss == LOSES_SECTORS && !c->truncates)
      persist_sectors(node, c);
    else if (loss == LOSES_NOTHING || (loss != LOSES_ALL && random_one_in(2)))
      persist_change(node, c);
  }
  node->content.length = 0;
  bytes_write(&node->content, node->durable_content.data, node->durable_content.length, 0);
  node->links = node->opened = 0;
  while (node->entries) unreference(entries_set(&node->entries, node->entries->name, NULL));
  for (const struct entry *e = node->durable_entries; e; e = e->next)
    (void)entries_set(&node->entries, e->name, e->inode);
}

static void count_links(struct disk *d, const struct inode *directory) {
  for (const struct entry *e = directory->entries; e; e = e->next) {
    if (e->inode->links++) continue;
    d->used_files++;
    d->used_bytes += allocated(e->inode->content.length);
    count_links(d, e->inode);
  }
}

void disk_cut_power(struct disk *d) {
  enum loss loss = (enum loss)random_below(LOSSES);
  for (bool persists = loss != LOSES_ALL; d->changes;) {
    if (loss != LOSES_NOTHING && !d->changes->with_previous && random_one_in(8)) persists = false;
    end_name_change(d, &d->changes, persists);
  }
  // Each file has its own fate, because the order in which a system writes files back is arbitrary.
  bool mixed = random_one_in(2);
  for (struct inode *node = d->inodes; node; node = node->next)
    revert_to_durable(node, mixed ? (enum loss)random_below(LOSSES) : loss);
  d->root->opened = 1;
  d->used_files = d->used_bytes = 0;
  count_links(d, d->root);
}

// The calls for files and directories, on the disk of the current machine. There are no symbolic links and no
// permissions, and the working directory is the root.
#include <dirent.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "tests/simulator/kernel/disk.h"

#define STALL_POLL_TIME (4 * MILLISECOND)

enum { SYNCS_PER_DELAY = 100, DELAY_FACTOR = 50, SYNCS_PER_SLOW_CALL = 4 };

struct file {
  struct open_file file;
  struct inode *inode;
  size_t position;
  bool appends;
  char name[NAME_BYTES];
};

struct place {                     // the result of following a path
  struct inode *directory, *inode; // `inode` is NULL if the last name does not exist
  char name[NAME_BYTES];
};

struct listing {
  int fd;
  size_t n, next;
  struct dirent entries[];
};

int file_calls_per_delay;

static const struct file_type file_type;
static struct mapping *all_mappings;

static struct file *file_of(int fd) {
  return (struct file *)descriptor_get(fd, &file_type);
}

// A call can miss the page cache, or wait for the file system's journal.
static void file_work(void) {
  thread_work();
  if (random_delay(file_calls_per_delay))
    thread_sleep(random_below(SYNCS_PER_SLOW_CALL * current_process->machine->sync_time));
}

// Lets other threads run, and lets the driver inject a fault just before the change.
static void before_change(const char *call, const char *name) {
  file_work();
  struct machine *m = current_process->machine;
  const char *slash = strrchr(name, '/');
  if (slash) name = slash + 1;
  moment_report(
      &(struct moment){.kind = MOMENT_DISK, .machine = m, .data = name, .length = strlen(name), .call = call});
}

// Returns false and sets errno if a directory of the path does not exist.
static bool follow(int base, const char *path, struct place *out) {
  const struct disk *disk = current_process->machine->disk;
  const struct file *from = base == AT_FDCWD || *path == '/' ? NULL : file_of(base);
  *out = (struct place){.inode = from ? from->inode : disk ? disk->root : NULL};
  for (size_t n; *(path += strspn(path, "/")); path += n) {
    n = strcspn(path, "/");
    if (!out->inode || !out->inode->is_directory || n >= NAME_BYTES) {
      errno = !out->inode ? ENOENT : n >= NAME_BYTES ? ENAMETOOLONG : ENOTDIR;
      return false;
    }
    if (n == 1 && *path == '.') continue;
    *(char *)mempcpy(out->name, path, n) = '\0';
    out->directory = out->inode;
    out->inode = directory_find(out->directory, out->name);
  }
  errno = out->inode ? errno : ENOENT;
  return out->inode || out->directory;
}

static struct inode *find(int base, const char *path) {
  struct place p;
  return follow(base, path, &p) ? p.inode : NULL;
}

// --- contents ---

ssize_t libc_pread(int fd, void *to, size_t n, off_t offset) {
  file_work();
  const struct file *f = file_of(fd);
  if (!f) return -1;
  const struct bytes *content = &f->inode->content;
  if ((size_t)offset >= content->length) return 0;
  if (n > content->length - (size_t)offset) n = content->length - (size_t)offset;
  memcpy(to, content->data + offset, n);
  return (ssize_t)n;
}
LIBC_ALIAS(pread64, pread);
LIBC_ALIAS(__pread_chk, pread);
LIBC_ALIAS(__pread64_chk, pread);

ssize_t libc_pwrite(int fd, const void *from, size_t n, off_t offset) {
  const struct file *f = file_of(fd);
  if (f) before_change("write", f->name);
  f = file_of(fd);
  return f ? inode_write(f->inode, from, n, (size_t)offset) : -1;
}
LIBC_ALIAS(pwrite64, pwrite);

static ssize_t file_read(struct open_file *open, void *to, size_t n, bool peek) {
  struct file *f = (struct file *)open;
  const struct bytes *content = &f->inode->content;
  if (f->position >= content->length) return 0;
  if (n > content->length - f->position) n = content->length - f->position;
  memcpy(to, content->data + f->position, n);
  f->position += n;
  return (ssize_t)n;
}

static ssize_t file_write(struct open_file *open, const void *from, size_t n) {
  struct file *f = (struct file *)open;
  before_change("write", f->name);
  if (f->appends) f->position = f->inode->content.length;
  ssize_t written = inode_write(f->inode, from, n, f->position);
  if (written > 0) f->position += (size_t)written;
  return written;
}

static void file_close(struct open_file *open) {
  inode_close(((struct file *)open)->inode);
  free(open);
}

static const struct file_type file_type = {.read = file_read, .write = file_write, .close = file_close};

int libc_ftruncate(int fd, off_t length) {
  const struct file *f = file_of(fd);
  if (f) before_change("truncate", f->name);
  f = file_of(fd);
  if (!f) return -1;
  for (const struct mapping *m = f->inode->mappings; m; m = m->next) memset(m->start, 0, m->size);
  inode_truncate(f->inode, (size_t)length);
  return 0;
}
LIBC_ALIAS(ftruncate64, ftruncate);

// Supports only the punching of holes. A hole reads as zeros, but it frees no space.
int libc_fallocate(int fd, int mode, off_t offset, off_t length) {
  static const char zeros[DISK_BLOCK];
  const struct file *f = file_of(fd);
  if (f) before_change("punch", f->name);
  f = file_of(fd);
  if (!f) return -1;
  size_t end = MIN((size_t)(offset + length), f->inode->content.length);
  for (size_t at = (size_t)offset; at < end; at += sizeof zeros)
    if (inode_write(f->inode, zeros, MIN(sizeof zeros, end - at), at) < 0) return -1;
  return 0;
}
LIBC_ALIAS(fallocate64, fallocate);

// Changes that are made while the sync takes its time do not become durable.
int libc_fsync(int fd) {
  const struct file *f = file_of(fd);
  if (!f) return -1;
  struct inode *node = f->inode;
  uint64_t last_change = node->disk->last_change;
  before_change("sync", f->name);
  int64_t duration = random_below(node->disk->machine->sync_time * (random_delay(SYNCS_PER_DELAY) ? DELAY_FACTOR : 1));
  scheduler_busy_until(now + duration);
  thread_sleep(duration);
  while (now < node->disk->machine->syncs_from) thread_sleep(STALL_POLL_TIME);
  inode_sync(node, last_change);
  return 0;
}
LIBC_ALIAS(fdatasync, fsync);

// Only SQLite maps a file, which is the index of a WAL. It maps regions of one size in ascending order, never reads
// them with read(), and truncates the file before it uses it again. A region therefore need not share the content.
void *file_map(int fd, size_t size, off_t offset) {
  const struct file *f = file_of(fd);
  if (!f) return MAP_FAILED;
  struct mapping **link = &f->inode->mappings;
  for (size_t at = 0; *link && at < (size_t)offset; at += size) link = &(*link)->next;
  if (!*link) {
    struct mapping *pair = kernel_allocate(2 * sizeof *pair);
    pair[0] = pair[1] = (struct mapping){.start = kernel_allocate(size), .size = size};
    pair[1].next = all_mappings;
    all_mappings = &pair[1];
    *link = pair;
  }
  return (*link)->start;
}

bool file_is_mapping(const void *start) {
  const struct mapping *m = all_mappings;
  while (m && m->start != start) m = m->next;
  return m != NULL;
}

// --- names ---

// The mode is ignored.
int libc_open(const char *path, int flags) {
  struct place p;
  if (flags & O_CREAT && !find(AT_FDCWD, path)) before_change("create", path);
  int fd = descriptor_free_number();
  if (fd < 0 || !follow(AT_FDCWD, path, &p)) return -1;
  if (p.inode ? flags & O_CREAT && flags & O_EXCL : !(flags & O_CREAT)) return fail_with(p.inode ? EEXIST : ENOENT);
  bool unnamed = (flags & O_TMPFILE) == O_TMPFILE;
  struct inode *node = p.inode && !unnamed ? p.inode : inode_new(current_process->machine->disk, false);
  if (!node) return -1;
  if (!p.inode) directory_set(p.directory, p.name, node, false);
  inode_open(node);
  if (flags & O_TRUNC) inode_truncate(node, 0);
  struct file *f = kernel_allocate(sizeof *f);
  f->inode = node;
  f->appends = flags & O_APPEND;
  f->file.nonblocking = true; // a short write is returned to the caller
  memcpy(f->name, p.name, NAME_BYTES);
  return descriptor_install(fd, &f->file, &file_type);
}
LIBC_ALIAS(open64, open);
LIBC_ALIAS(__open_2, open);
LIBC_ALIAS(__open64_2, open);

static int create_inode(const char *path, bool is_directory) {
  struct place p;
  before_change(is_directory ? "mkdir" : "create", path);
  if (!follow(AT_FDCWD, path, &p)) return -1;
  if (p.inode) return fail_with(EEXIST);
  struct inode *node = inode_new(p.directory->disk, is_directory);
  if (node) directory_set(p.directory, p.name, node, false);
  return node ? 0 : -1;
}

int libc_mkdir(const char *path, mode_t mode) {
  return create_inode(path, true);
}

int libc_mknod(const char *path, mode_t mode, dev_t device) {
  return create_inode(path, false);
}

int libc_remove(const char *path) {
  struct place p;
  before_change("remove", path);
  if (!follow(AT_FDCWD, path, &p) || !p.inode) return -1;
  if (p.inode->entries || !p.directory) return fail_with(ENOTEMPTY);
  directory_set(p.directory, p.name, NULL, false);
  return 0;
}
LIBC_ALIAS(unlink, remove);
LIBC_ALIAS(rmdir, remove);

int libc_rename(const char *old_path, const char *new_path) {
  struct place from, to;
  before_change("rename", old_path);
  if (!follow(AT_FDCWD, old_path, &from) || !from.inode || !follow(AT_FDCWD, new_path, &to)) return -1;
  if (from.inode == to.inode) return 0;
  if (!from.directory || !to.directory || (to.inode && to.inode->entries)) return fail_with(ENOTEMPTY);
  directory_set(to.directory, to.name, from.inode, false);
  directory_set(from.directory, from.name, NULL, true);
  return 0;
}

// --- attributes ---

static int describe(const struct inode *node, struct stat *out) {
  if (!node) return -1;
  *out = (struct stat){.st_dev = 1,
                       .st_ino = node->number,
                       .st_mode = node->is_directory ? S_IFDIR | 0700 : S_IFREG | 0600,
                       .st_nlink = (nlink_t)node->links,
                       .st_size = (off_t)node->content.length,
                       .st_blksize = DISK_BLOCK,
                       .st_blocks = (blkcnt_t)((node->content.length + 511) / 512)};
  return 0;
}

int libc_fstatat(int base, const char *path, struct stat *out, int flags) {
  return describe(find(base, path), out);
}

int libc_stat(const char *path, struct stat *out) {
  return describe(find(AT_FDCWD, path), out);
}
LIBC_ALIAS(stat64, stat);
LIBC_ALIAS(lstat, stat);
LIBC_ALIAS(lstat64, stat);

int libc_fstat(int fd, struct stat *out) {
  const struct file *f = file_of(fd);
  return describe(f ? f->inode : NULL, out);
}
LIBC_ALIAS(fstat64, fstat);

int libc_access(const char *path, int mode) {
  return find(AT_FDCWD, path) ? 0 : -1;
}

int libc_fstatvfs(int fd, struct statvfs *out) {
  const struct machine *m = current_process->machine;
  int64_t bytes = m->disk_bytes - m->disk->used_bytes, files = m->disk_files - m->disk->used_files;
  *out = (struct statvfs){.f_bsize = DISK_BLOCK,
                          .f_frsize = DISK_BLOCK,
                          .f_blocks = (fsblkcnt_t)(m->disk_bytes / DISK_BLOCK),
                          .f_files = (fsfilcnt_t)m->disk_files};
  out->f_bfree = out->f_bavail = (fsblkcnt_t)(bytes > 0 ? bytes / DISK_BLOCK : 0);
  out->f_ffree = out->f_favail = (fsfilcnt_t)(files > 0 ? files : 0);
  return 0;
}

int libc_statvfs(const char *path, struct statvfs *out) {
  return find(AT_FDCWD, path) ? libc_fstatvfs(-1, out) : -1;
}

// --- listing directories ---

struct listing *libc_opendir(const char *path) {
  int fd = libc_open(path, O_RDONLY);
  if (fd < 0) return NULL;
  const struct entry *first = file_of(fd)->inode->entries;
  size_t n = 0;
  for (const struct entry *e = first; e; e = e->next) n++;
  struct listing *l = kernel_allocate(sizeof *l + n * sizeof(struct dirent));
  l->fd = fd;
  for (const struct entry *e = first; e; e = e->next) { // in a random order, as on a real file system
    struct dirent *place = &l->entries[random_below((int64_t)l->n + 1)];
    l->entries[l->n++] = *place;
    *place = (struct dirent){.d_ino = e->inode->number, .d_type = e->inode->is_directory ? DT_DIR : DT_REG};
    memcpy(place->d_name, e->name, NAME_BYTES);
  }
  return l;
}

struct dirent *libc_readdir(struct listing *l) {
  return l->next < l->n ? &l->entries[l->next++] : NULL;
}
LIBC_ALIAS(readdir64, readdir);

int libc_dirfd(const struct listing *l) {
  return l->fd;
}

int libc_closedir(struct listing *l) {
  int fd = l->fd;
  free(l);
  return libc_close(fd);
}

// Supports only the order FTW_DEPTH, in which a directory follows its entries.
int libc_nftw(const char *path, int (*visit)(const char *, const struct stat *, int, struct FTW *), int most,
              int flags) {
  struct stat about;
  if (libc_stat(path, &about) != 0) return -1;
  if (!S_ISDIR(about.st_mode)) return visit(path, &about, FTW_F, &(struct FTW){0});
  struct listing *l = libc_opendir(path);
  if (!l) return -1;
  int result = 0;
  for (const struct dirent *e; !result && (e = libc_readdir(l));) {
    char child[PATH_MAX / 8];
    (void)snprintf(child, sizeof child, "%s/%s", path, e->d_name);
    if (find(AT_FDCWD, child)) result = libc_nftw(child, visit, most, flags);
  }
  (void)libc_closedir(l);
  return result ? result : visit(path, &about, FTW_DP, &(struct FTW){0});
}

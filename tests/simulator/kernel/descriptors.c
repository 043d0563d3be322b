// The descriptors of a process, the calls that apply to every kind of file, and pipes and event counters.
#include <fcntl.h>
#include <stdarg.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/simulator/kernel/kernel.h"

enum { FIRST_DESCRIPTOR = 3, PIPE_BYTES = 512 };

// --- the table ---

int descriptor_free_number(void) {
  for (int fd = FIRST_DESCRIPTOR; fd < current_process->machine->descriptor_limit; fd++)
    if (!current_process->descriptors[fd]) return fd;
  return fail_with(EMFILE);
}

int descriptor_install(int fd, struct open_file *f, const struct file_type *type) {
  f->type = type;
  f->references++;
  current_process->descriptors[fd] = f;
  return fd;
}

struct open_file *descriptor_get(int fd, const struct file_type *type) {
  struct open_file *f = fd >= 0 && fd < MAX_DESCRIPTORS ? current_process->descriptors[fd] : NULL;
  if (f && (!type || f->type == type)) return f;
  errno = EBADF;
  return NULL;
}

static void descriptor_close(struct sim_process *p, int fd) {
  struct open_file *f = p->descriptors[fd];
  p->descriptors[fd] = NULL;
  if (--f->references) return;
  file_leave_epoll(f);
  f->waiter = NULL;
  if (f->type->close) f->type->close(f);
}

void descriptors_close_all(struct sim_process *p) {
  for (int fd = 0; fd < MAX_DESCRIPTORS; fd++)
    if (p->descriptors[fd]) descriptor_close(p, fd);
}

int libc_close(int fd) {
  if (!descriptor_get(fd, NULL)) return -1;
  descriptor_close(current_process, fd);
  return 0;
}

// Each disk belongs to one process, so a lock never conflicts.
int libc_fcntl(int fd, int command, ...) {
  struct open_file *f = descriptor_get(fd, NULL);
  if (!f) return -1;
  va_list ap;
  va_start(ap, command);
  if (command == F_SETFL) f->nonblocking = va_arg(ap, int) & O_NONBLOCK;
  if (command == F_GETLK) va_arg(ap, struct flock *)->l_type = F_UNLCK;
  va_end(ap);
  if (command == F_GETFL) return O_RDWR | (f->nonblocking ? O_NONBLOCK : 0);
  if (command != F_DUPFD && command != F_DUPFD_CLOEXEC) return 0;
  int copy = descriptor_free_number();
  return copy < 0 ? -1 : descriptor_install(copy, f, f->type);
}
LIBC_ALIAS(fcntl64, fcntl);

int libc_ioctl(int fd, unsigned long request, ...) {
  struct open_file *f = descriptor_get(fd, NULL);
  if (!f) return -1;
  va_list ap;
  va_start(ap, request);
  if (request == FIONBIO) f->nonblocking = *va_arg(ap, int *);
  va_end(ap);
  return request == FIONBIO || request == FIOCLEX ? 0 : fail_with(ENOTTY);
}

// --- reading and writing ---

ssize_t libc_recv(int fd, void *to, size_t n, int flags) {
  struct open_file *f = descriptor_get(fd, NULL);
  if (!f || !f->type->read) return fail_with(EBADF);
  int64_t deadline = f->read_timeout ? now + f->read_timeout : FOREVER;
  for (size_t done = 0;;) {
    ssize_t got = f->type->read(f, (char *)to + done, n - done, flags & MSG_PEEK);
    if (got > 0) done += (size_t)got;
    if (got > 0 && done < n && flags & MSG_WAITALL) continue;
    bool waits = got < 0 && errno == EAGAIN && !f->nonblocking && !(flags & MSG_DONTWAIT);
    if (!waits || !file_wait(f, deadline)) return done ? (ssize_t)done : got;
  }
}

ssize_t libc_read(int fd, void *to, size_t n) {
  return libc_recv(fd, to, n, 0);
}
LIBC_ALIAS(__read_chk, read);

ssize_t libc___recv_chk(int fd, void *to, size_t n, size_t size, int flags) {
  return libc_recv(fd, to, n, flags);
}

static ssize_t write_log(const char *text, size_t n) {
  struct machine *m = current_process->machine;
  trace_add_bytes(text, n);
  trace_log(m->name, text, n);
  moment_report(&(struct moment){.kind = MOMENT_LOG, .machine = m, .data = text, .length = n});
  return (ssize_t)n;
}

ssize_t libc_write(int fd, const void *from, size_t n) {
  if (fd == STDOUT_FILENO || fd == STDERR_FILENO) return write_log(from, n);
  struct open_file *f = descriptor_get(fd, NULL);
  if (!f || !f->type->write) return fail_with(EBADF);
  int64_t deadline = f->write_timeout ? now + f->write_timeout : FOREVER;
  for (size_t done = 0;;) {
    bool blocking = !f->nonblocking;
    ssize_t put = f->type->write(f, (const char *)from + done, n - done);
    if (put > 0) done += (size_t)put;
    if (done == n || !blocking || (put < 0 && errno != EAGAIN)) return done ? (ssize_t)done : put;
    if (put < 0 && !file_wait(f, deadline)) return done ? (ssize_t)done : fail_with(EAGAIN);
  }
}
LIBC_ALIAS(send, write);

ssize_t libc_writev(int fd, const struct iovec *parts, int count) {
  if (count == 1) return libc_write(fd, parts[0].iov_base, parts[0].iov_len);
  size_t n = 0;
  for (int i = 0; i < count; i++) n += parts[i].iov_len;
  char *joined = kernel_resize(NULL, n), *end = joined;
  for (int i = 0; i < count; i++) end = mempcpy(end, parts[i].iov_base, parts[i].iov_len);
  ssize_t put = libc_write(fd, joined, n);
  free(joined);
  return put;
}

ssize_t libc_sendmsg(int fd, const struct msghdr *message, int flags) {
  return libc_writev(fd, message->msg_iov, (int)message->msg_iovlen);
}

// --- pipes, which libuv uses for signals. Their ends are closed only when the process exits. ---

struct pipe {
  struct open_file reader, writer;
  char data[PIPE_BYTES];
  size_t length;
};

static ssize_t pipe_read(struct open_file *f, void *to, size_t n, bool peek) {
  struct pipe *p = CONTAINER(f, struct pipe, reader);
  if (!p->length) return fail_with(EAGAIN);
  if (n > p->length) n = p->length;
  memcpy(to, p->data, n);
  memmove(p->data, p->data + n, p->length -= n);
  return (ssize_t)n;
}

static ssize_t pipe_write(struct open_file *f, const void *from, size_t n) {
  struct pipe *p = CONTAINER(f, struct pipe, writer);
  if (n > PIPE_BYTES - p->length) return fail_with(EAGAIN);
  memcpy(p->data + p->length, from, n);
  p->length += n;
  file_notify(&p->reader);
  return (ssize_t)n;
}

static uint32_t pipe_events(const struct open_file *f) {
  return CONTAINER(f, struct pipe, reader)->length ? EPOLLIN : 0;
}

int libc_pipe2(int ends[2], int flags) {
  static const struct file_type reader = {.read = pipe_read, .events = pipe_events}, writer = {.write = pipe_write};
  struct pipe *p = kernel_allocate(sizeof *p);
  p->reader.nonblocking = p->writer.nonblocking = flags & O_NONBLOCK;
  for (int i = 0; i < 2; i++) {
    ends[i] = descriptor_free_number();
    if (ends[i] < 0) run_fail("%s has no descriptors for a pipe", current_process->machine->name);
    (void)descriptor_install(ends[i], i ? &p->writer : &p->reader, i ? &writer : &reader);
  }
  return 0;
}

// --- event counters, with which other threads wake libuv's loop ---

struct counter {
  struct open_file file;
  uint64_t value;
};

static ssize_t counter_read(struct open_file *f, void *to, size_t n, bool peek) {
  struct counter *c = CONTAINER(f, struct counter, file);
  if (!c->value) return fail_with(EAGAIN);
  memcpy(to, &c->value, sizeof c->value);
  c->value = 0;
  return sizeof c->value;
}

static ssize_t counter_write(struct open_file *f, const void *from, size_t n) {
  CONTAINER(f, struct counter, file)->value++;
  file_notify(f);
  return (ssize_t)n;
}

static uint32_t counter_events(const struct open_file *f) {
  return CONTAINER(f, struct counter, file)->value ? EPOLLIN : 0;
}

int libc_eventfd(unsigned initial, int flags) {
  static const struct file_type type = {.read = counter_read, .write = counter_write, .events = counter_events};
  int fd = descriptor_free_number();
  if (fd < 0) return -1;
  struct counter *c = kernel_allocate(sizeof *c);
  c->file.nonblocking = flags & EFD_NONBLOCK;
  c->value = initial;
  return descriptor_install(fd, &c->file, &type);
}

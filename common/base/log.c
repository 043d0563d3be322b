// JSON log lines, written whole under one mutex.
#include "common/base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/base/fast_hash.h"
#include "common/base/log_connections.h"
#include "common/base/log_levels.h"
#include "common/base/log_recent.h"
#include "common/base/secret_names.h"

// The number and the maximum length of the lines that are kept in memory. All of them fit into one reply.
enum { RECENT_LINES = 1024, RECENT_LINE_BYTES = 12 * 1024 };

static const char WHOLE[] = "*"; // used instead of a list of attributes if one document has all of them

static struct {
  pthread_mutex_t lock;
  char *recent[RECENT_LINES]; // a ring in which line n is at n % RECENT_LINES
  int64_t written;
  struct buf startup_warnings; // complete lines
  int fd;
  int64_t lost;    // lines that could not be written since the last one that could
  int lost_why;    // errno
  struct buf rest; // the unwritten rest of a line that was written in part
  char *path;      // NULL: standard output
  enum log_severity most;
  int levels[LOG_COMPONENTS]; // the debug level of each component
  bool ending;                // log_fatal() has been called
} the_log = {.lock = PTHREAD_MUTEX_INITIALIZER,
             .fd = STDOUT_FILENO,
             .most = LOG_INFO,
             .levels = {[1 ... LOG_COMPONENTS - 1] = LOG_LEVEL_INHERITED}};

bool log_is_quiet;

static thread_local char context[32] = "main";

// Opens a log file, and closes it to other users: slow commands are logged with their values. Earlier versions created
// the file with mode 644. A mode that an administrator chose, such as 640, is kept.
static int open_private(const char *path, int flags) {
  struct stat about;
  int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_APPEND | flags, 0600);
  if (fd >= 0 && fstat(fd, &about) == 0 && S_ISREG(about.st_mode) && about.st_mode & S_IROTH) (void)fchmod(fd, 0600);
  return fd;
}

bool log_open(const char *path, bool append, struct error *err) {
  if (!path) return true;
  int fd = open_private(path, append ? 0 : O_TRUNC);
  if (fd < 0) {
    return error_set(
        err, ERR_OperationFailed,
        "cannot write the log file %s as user %ld: %s: choose another --logpath, or change its folder's owner", path,
        (long)geteuid(), strerror(errno));
  }
  (void)pthread_mutex_lock(&the_log.lock);
  free(the_log.path);
  the_log.path = realpath(path, NULL); // --fork changes the working directory
  the_log.fd = fd;
  (void)pthread_mutex_unlock(&the_log.lock);
  return true;
}

void log_reopen(void) {
  if (!the_log.path) return;
  int fd = open_private(the_log.path, 0);
  if (fd < 0) {
    log_error("CONTROL", "Failed to reopen the log file; continuing with the old one", "path:s reason:s", the_log.path,
              strerror(errno));
    return;
  }
  (void)pthread_mutex_lock(&the_log.lock);
  int old = the_log.fd;
  buf_free(&the_log.rest); // the beginning of that line is in the old file
  the_log.fd = fd;
  (void)pthread_mutex_unlock(&the_log.lock);
  (void)close(old);
}

void log_set_verbosity(enum log_severity most) {
  the_log.most = most;
  the_log.levels[0] = most == LOG_DEBUG;
}

int log_level(int component) {
  return the_log.levels[component];
}

int log_level_in_force(int component) {
  while (the_log.levels[component] == LOG_LEVEL_INHERITED) component = log_components[component].parent;
  return the_log.levels[component];
}

void log_set_level(int component, int level) {
  int least = component ? LOG_LEVEL_INHERITED : 0;
  the_log.levels[component] = level < least ? least : level > LOG_LEVEL_MOST ? LOG_LEVEL_MOST : level;
}

static bool shown(enum log_severity s, const char *component) {
  if (s < LOG_DEBUG || the_log.most < LOG_INFO) return s <= the_log.most;
  int i = LOG_COMPONENTS - 1;
  while (i && (!log_components[i].tag || strcmp(log_components[i].tag, component) != 0)) i--;
  return log_level_in_force(i) > 0;
}

void log_set_context(const char *ctx) { // This runs at every switch between fibers.
  size_t n = strnlen(ctx, sizeof context - 1);
  memcpy(context, ctx, n);
  context[n] = 0;
}

static void add_json_string(struct buf *b, const char *s) {
  // Use libbson's escaping, so that a line stays valid JSON whatever a client puts into a name.
  char *escaped = bson_utf8_escape_for_json(s, -1);
  if (escaped) {
    buf_printf(b, "\"%s\"", escaped);
    bson_free(escaped);
  } else {
    buf_printf(b, "\"(not UTF-8)\"");
  }
}

static void add_document(struct buf *b, const bson_t *doc) {
  char *json = doc ? bson_as_relaxed_extended_json(doc, NULL) : NULL;
  buf_printf(b, "%s", json ? json : "null");
  bson_free(json);
}

// An error's message can quote a document, for example the duplicate key that has ended an index build.
static void add_text(struct buf *b, const char *text) {
  __attribute__((cleanup(buf_cleanup))) struct buf masked = {0};
  const char *secret = secret_value_in(text);
  if (secret) buf_printf(&masked, "%.*s" SECRET_MASK, (int)(secret - text), text);
  add_json_string(b, secret ? buf_str(&masked) : text);
}

static void add_error(struct buf *b, const struct error *e) {
  char name[24];
  buf_printf(b, "{\"code\":%d,\"codeName\":\"%s\",\"errmsg\":", e->code, error_code_name(e->code, name));
  add_text(b, e->message);
  buf_printf(b, "}");
}

static void add_string_or_null(struct buf *b, const char *s) {
  if (s)
    add_text(b, s);
  else
    buf_printf(b, "null");
}

// Appends the attributes of a list of the form "name:type name:type". See log.h.
static void add_attributes(struct buf *b, const char *attrs, va_list *ap) {
  const char *at = attrs;
  bool first = true;
  while (*at) {
    size_t n = strcspn(at, ":");
    char type = at[n] ? at[n + 1] : 0;
    buf_printf(b, "%s\"%.*s\":", first ? "" : ",", (int)n, at);
    first = false;
    switch (type) {
    case 's': add_string_or_null(b, va_arg(*ap, const char *)); break;
    case 'd': buf_printf(b, "%d", va_arg(*ap, int)); break;
    case 'l': buf_printf(b, "%lld", (long long)va_arg(*ap, int64_t)); break;
    case 'f': buf_printf(b, "%.6g", va_arg(*ap, double)); break;
    case 'o': buf_printf(b, "%s", va_arg(*ap, int) ? "true" : "false"); break;
    case 'b': add_document(b, va_arg(*ap, const bson_t *)); break;
    case 'e': add_error(b, va_arg(*ap, const struct error *)); break;
    default: buf_printf(b, "null"); return; // After an unknown type, the remaining arguments cannot be read.
    }
    at += n + 2;
    while (*at == ' ') at++;
  }
}

// Returns a stable id for a message. It is MongoDB's id if log_ids.def has one, and otherwise a seven-digit FNV-1a
// hash.
static unsigned message_id(const char *msg) {
  static const struct {
    unsigned id;
    const char *msg;
  } known[] = {
#include "common/base/log_ids.def"
  };
  for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
    if (*msg == *known[i].msg && !strcmp(msg, known[i].msg)) return known[i].id;
  }
  return 1000000U + fnv1a_32(msg, strlen(msg)) % 9000000U;
}

static void add_time(struct buf *b) {
  int64_t ms = clock_wall_ms();
  time_t seconds = (time_t)(ms / 1000);
  struct tm tm;
  (void)gmtime_r(&seconds, &tm);
  char text[32];
  (void)strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &tm);
  buf_printf(b, "{\"t\":{\"$date\":\"%s.%03d+00:00\"}", text, (int)(ms % 1000));
}

static void remember(const struct buf *line) {
  size_t len = line->len - 1, kept = len < RECENT_LINE_BYTES ? len : RECENT_LINE_BYTES;
  char **place = &the_log.recent[the_log.written++ % RECENT_LINES];
  free(*place);
  *place = strndup((const char *)line->data, kept); // may be NULL, because a lack of memory must still be logged
}

int64_t log_recent(void (*fn)(void *ctx, const char *line, size_t len), void *ctx) {
  (void)pthread_mutex_lock(&the_log.lock);
  int64_t n = the_log.written;
  for (int64_t i = n > RECENT_LINES ? n - RECENT_LINES : 0; i < n; i++) {
    const char *line = the_log.recent[i % RECENT_LINES];
    if (line) fn(ctx, line, strlen(line));
  }
  (void)pthread_mutex_unlock(&the_log.lock);
  return n;
}

static void add_head(struct buf *line, enum log_severity s, const char *component, const char *msg) {
  static const char letters[] = "FEWID";
  add_time(line);
  buf_printf(line, ",\"s\":\"%c\",\"c\":\"%s\",\"id\":%u,\"ctx\":", letters[s], component, message_id(msg));
  add_json_string(line, context);
  buf_printf(line, ",\"msg\":");
  add_json_string(line, msg);
}

// Returns true if any of the bytes were written. The unwritten remainder is then in `rest`.
static bool put_bytes(const struct buf *bytes) {
  ssize_t n = write(the_log.fd, bytes->data, bytes->len);
  if (n < 0) {
    the_log.lost_why = errno;
    return false;
  }
  struct buf rest = {0};
  if ((size_t)n < bytes->len) buf_add(&rest, bytes->data + n, bytes->len - (size_t)n);
  buf_free(&the_log.rest);
  the_log.rest = rest;
  return true;
}

static void put_losses(void) {
  __attribute__((cleanup(buf_cleanup))) struct buf line = {0};
  add_head(&line, LOG_WARN, "CONTROL", "Lines of this log could not be written");
  buf_printf(&line, ",\"attr\":{\"lines\":%lld,\"reason\":\"%s\"}}\n", (long long)the_log.lost,
             strerror(the_log.lost_why));
  if (put_bytes(&line)) the_log.lost = 0;
}

// A log that cannot be written, for example on a full disk, must not stop the daemon. When writing succeeds again, the
// torn line is completed, and the next line reports how many are missing.
static void put_line(const struct buf *line) {
  if (the_log.rest.len) (void)put_bytes(&the_log.rest);
  if (the_log.lost && !the_log.rest.len) put_losses();
  if (the_log.lost || the_log.rest.len || !put_bytes(line)) the_log.lost++;
}

static void write_line(enum log_severity s, const char *component, const char *msg, const char *attrs, va_list *ap) {
  __attribute__((cleanup(buf_cleanup))) struct buf line = {0};
  add_head(&line, s, component, msg);
  if (attrs && *attrs) {
    buf_printf(&line, ",\"attr\":");
    if (!strcmp(attrs, WHOLE)) {
      add_document(&line, va_arg(*ap, const bson_t *));
    } else {
      buf_printf(&line, "{");
      add_attributes(&line, attrs, ap);
      buf_printf(&line, "}");
    }
  }
  buf_printf(&line, "}\n");
  (void)pthread_mutex_lock(&the_log.lock);
  put_line(&line);
  remember(&line);
  (void)pthread_mutex_unlock(&the_log.lock);
}

void log_startup_warning(const char *component, const char *msg) {
  __attribute__((cleanup(buf_cleanup))) struct buf line = {0};
  add_head(&line, LOG_WARN, component, msg);
  buf_printf(&line, ",\"tags\":[\"startupWarnings\"]}\n");
  (void)pthread_mutex_lock(&the_log.lock);
  put_line(&line);
  remember(&line);
  buf_add(&the_log.startup_warnings, line.data, line.len);
  (void)pthread_mutex_unlock(&the_log.lock);
}

int64_t log_startup_warnings(void (*fn)(void *ctx, const char *line, size_t len), void *ctx) {
  int64_t n = 0;
  (void)pthread_mutex_lock(&the_log.lock);
  for (const char *line = buf_str(&the_log.startup_warnings), *end; (end = strchr(line, '\n')); line = end + 1, n++)
    fn(ctx, line, (size_t)(end - line));
  (void)pthread_mutex_unlock(&the_log.lock);
  return n;
}

void log_event(enum log_severity s, const char *component, const char *msg, const char *attrs, ...) {
  if (!shown(s, component)) return;
  va_list ap;
  va_start(ap, attrs);
  write_line(s, component, msg, attrs, &ap);
  va_end(ap);
}

void log_info(const char *component, const char *msg, const char *attrs, ...) {
  if (LOG_INFO > the_log.most) return;
  va_list ap;
  va_start(ap, attrs);
  write_line(LOG_INFO, component, msg, attrs, &ap);
  va_end(ap);
}

void log_document(const char *component, const char *msg, const bson_t *attr) {
  log_info(component, msg, WHOLE, attr);
}

void log_connection_event(enum log_severity s, const char *ctx, const char *msg, const bson_t *attr) {
  char own[sizeof context];
  if (log_is_quiet) return;
  memcpy(own, context, sizeof own);
  log_set_context(ctx);
  log_event(s, "NETWORK", msg, WHOLE, attr);
  log_set_context(own);
}

void log_warn(const char *component, const char *msg, const char *attrs, ...) {
  va_list ap;
  va_start(ap, attrs);
  write_line(LOG_WARN, component, msg, attrs, &ap);
  va_end(ap);
}

void log_error(const char *component, const char *msg, const char *attrs, ...) {
  va_list ap;
  va_start(ap, attrs);
  write_line(LOG_ERROR, component, msg, attrs, &ap);
  va_end(ap);
}

void log_debug(const char *component, const char *msg, const char *attrs, ...) {
  if (!shown(LOG_DEBUG, component)) return;
  va_list ap;
  va_start(ap, attrs);
  write_line(LOG_DEBUG, component, msg, attrs, &ap);
  va_end(ap);
}

static bool first_to_end(void) {
  (void)pthread_mutex_lock(&the_log.lock);
  bool first = !the_log.ending;
  the_log.ending = true;
  (void)pthread_mutex_unlock(&the_log.lock);
  return first;
}

void log_fatal(const char *component, const char *msg, const char *attrs, ...) {
  // A full disk can fail the event loop and the thread pool at once. Only the first thread reports it, and the others
  // wait for the exit.
  while (!first_to_end()) (void)pause();
  va_list ap;
  va_start(ap, attrs);
  write_line(LOG_FATAL, component, msg, attrs, &ap);
  va_end(ap);
  (void)pthread_mutex_lock(&the_log.lock);
  const char *last = the_log.recent[(the_log.written - 1) % RECENT_LINES];
  if (the_log.lost || the_log.rest.len) // The line did not reach the log, whose disk may be full.
    (void)fprintf(stderr, "%s\n", last ? last : msg);
  else if (the_log.path)
    (void)fprintf(stderr, "%s (see %s)\n", msg, the_log.path);
  _Exit(14);
}

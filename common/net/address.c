// See address.h.
#include "common/net/address.h"

#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/net/loop/loop_internal.h"

bool address_split(struct arena *a, const char *host, const char **name, int *port, struct error *err) {
  const char *colon = strrchr(host, ':'), *end = host + strlen(host);
  bool bracketed = host[0] == '[';
  if (bracketed) {
    const char *close = strchr(host, ']');
    if (!close || (close[1] && close[1] != ':'))
      return error_set(err, ERR_BadValue, "'%s' is not of the form host:port", host);
    colon = close[1] ? close + 1 : NULL;
    end = close;
  } else if (colon && colon != strchr(host, ':')) {
    colon = NULL; // an IPv6 address without brackets has no port
  } else if (colon) {
    end = colon;
  }
  const char *begin = host + bracketed;
  *port = DEFAULT_PORT;
  if (colon) {
    char *rest;
    long n = strtol(colon + 1, &rest, 10);
    if (*rest || rest == colon + 1 || n < 1 || n > 65535) {
      return error_set(err, ERR_BadValue, "'%s' has no valid port", host);
    }
    *port = (int)n;
  }
  if (end <= begin) return error_set(err, ERR_BadValue, "'%s' has no host name", host);
  *name = arena_strndup(a, begin, (size_t)(end - begin));
  return true;
}

// The lookup of a name, which all operations that need the name share. It outlives those that have given up on it.
//
// Each lookup has its own thread, because getaddrinfo() cannot be cancelled. In libuv's pool, a few slow names would
// delay all the others, and the process could not exit before they had failed.
struct lookup {
  struct loop *loop; // NULL once the loop has ended
  char *name;
  int64_t began_ms;
  struct event done_event;
  struct addrinfo *found;
  int status;
  bool done;
  size_t refs; // one for each waiter, and one for the resolver's thread
  struct lookup *next;
};

static pthread_mutex_t handover = PTHREAD_MUTEX_INITIALIZER; // protects `loop` of each lookup

static void lookup_unref(struct lookup *l) {
  if (--l->refs) return;
  uv_freeaddrinfo(l->found);
  bson_free(l->name);
  free(l);
}

static void on_found(void *lookup) {
  struct lookup *l = lookup;
  for (struct lookup **at = l->loop ? &l->loop->lookups : NULL; at; at = &(*at)->next) {
    if (*at != l) continue;
    *at = l->next;
    break;
  }
  l->done = true;
  event_signal(&l->done_event);
  lookup_unref(l);
}

static void *resolve(void *lookup) {
  struct lookup *l = lookup;
  l->status = getaddrinfo(l->name, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &l->found);
  (void)pthread_mutex_lock(&handover);
  if (l->loop)
    loop_post(l->loop, on_found, l);
  else
    lookup_unref(l);
  (void)pthread_mutex_unlock(&handover);
  return NULL;
}

void lookups_abandon(struct loop *loop) {
  (void)pthread_mutex_lock(&handover);
  for (; loop->lookups; loop->lookups = loop->lookups->next) loop->lookups->loop = NULL;
  (void)pthread_mutex_unlock(&handover);
}

// Joins the running lookup of the name, or starts one. The caller must release its reference. Returns NULL and sets *rc
// if the thread cannot be started.
static struct lookup *lookup_join(struct loop *loop, const char *name, int *rc) {
  struct lookup *l = loop->lookups;
  while (l && strcmp(l->name, name) != 0) l = l->next;
  if (l) {
    l->refs++;
    return l;
  }
  l = object_new(sizeof *l);
  *l = (struct lookup){
      .loop = loop, .name = bson_strdup(name), .began_ms = loop_now_ms(loop), .refs = 2, .next = loop->lookups};
  pthread_t thread;
  sigset_t all, before; // The loop's thread must receive the signals.
  (void)sigfillset(&all);
  (void)pthread_sigmask(SIG_SETMASK, &all, &before);
  *rc = pthread_create(&thread, NULL, resolve, l);
  (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
  if (*rc) {
    bson_free(l->name);
    free(l);
    return NULL;
  }
  (void)pthread_detach(thread);
  loop->lookups = l;
  return l;
}

bool address_lookup_precedes(const struct loop *loop, int64_t time_ms) {
  for (const struct lookup *l = loop->lookups; l; l = l->next)
    if (l->began_ms < time_ms) return true;
  return false;
}

static void take_addresses(const struct addrinfo *found, int port, struct addresses *out) {
  for (const struct addrinfo *i = found; i && out->n < ADDRESSES_MAX; i = i->ai_next) {
    struct sockaddr_storage *to = &out->at[out->n];
    if (i->ai_addrlen > sizeof *to) continue;
    memcpy(to, i->ai_addr, i->ai_addrlen);
    if (to->ss_family == AF_INET6)
      ((struct sockaddr_in6 *)to)->sin6_port = htons((uint16_t)port);
    else
      ((struct sockaddr_in *)to)->sin_port = htons((uint16_t)port);
    out->n++;
  }
}

// Sets the error of a lookup and returns false. `reason` is NULL after a timeout.
[[nodiscard]] static bool lookup_failed(struct error *err, const char *host, const char *reason) {
  if (reason)
    (void)error_set(err, ERR_HostNotFound, "Could not find address for %s: %s", host, reason);
  else
    (void)error_set(err, ERR_NetworkTimeout, "Could not find address for %s in time", host);
  if (err) err->unresolved = true;
  return false;
}

[[nodiscard]] static bool look_up(struct operation *op, const char *host, const char *name, int port, int64_t until_ms,
                                  struct addresses *out, struct error *err) {
  int rc = 0;
  struct lookup *l = lookup_join(op->loop, name, &rc);
  if (!l) return lookup_failed(err, host, strerror(rc));
  bool timed_out = false, ok = true;
  while (!l->done && ok) {
    ok = event_wait_for(op, &l->done_event, until_ms - loop_now_ms(op->loop), &timed_out, err);
  }
  bool done = l->done;
  int status = done ? l->status : 0;
  if (done && status == 0) take_addresses(l->found, port, out);
  lookup_unref(l);
  if (!done) {
    return timed_out ? lookup_failed(err, host, NULL) : false;
  }
  if (out->n) return true;
  return lookup_failed(err, host, status ? gai_strerror(status) : "it has none");
}

bool address_resolve(struct operation *op, const char *host, int64_t until_ms, struct addresses *out,
                     struct error *err) {
  const char *name = NULL;
  int port = DEFAULT_PORT;
  out->n = 0;
  if (!address_split(op->arena, host, &name, &port, err)) return false;
  if (uv_ip4_addr(name, port, (struct sockaddr_in *)&out->at[0]) == 0 ||
      uv_ip6_addr(name, port, (struct sockaddr_in6 *)&out->at[0]) == 0) {
    out->n = 1;
    return true;
  }
  return look_up(op, host, name, port, until_ms, out, err);
}

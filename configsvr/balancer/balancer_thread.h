// The state of the balancer's thread, and its messages. Internal to the balancer's files.
#ifndef SHARDLET_CONFIGSVR_BALANCER_THREAD_H
#define SHARDLET_CONFIGSVR_BALANCER_THREAD_H

#include "common/net/remote/remote.h"
#include "configsvr/balancer/balancer.h"

// A request from balancer_ask() or balancer_forecast(). The daemon's thread creates and frees it, and the balancer's thread owns it in
// between.
struct balancer_question {
  struct balancer *asker;
  struct balancer_term *term; // the term whose view answers the request
  char ns[256], last_ns[256];
  bson_t *forecast; // receives the answer of balancer_forecast(); NULL for balancer_ask()
  struct collection_balance answer;
  struct error err;
  bool ok, answered, abandoned;
};

struct balancer_report { // a message from the balancer's thread to the daemon's thread
  struct balancer *to;
  struct balancer_state state;
  uint64_t round;    // the number of the current or last round
  uint64_t answered; // the number of the last ORDER_WHERE that this report answers
  bson_t *obstacles; // see obstacles.h; each report owns its copy; may be NULL
};

struct balancer_term; // balancer_view.h

struct balancer_thread {
  // Set before the thread starts, never changed.
  uv_thread_t id;
  struct loop *loop, *daemon_loop;
  // The callbacks that the thread posts to the daemon's loop.
  void (*apply_report)(void *report); // frees the report
  void (*take_answer)(void *question);

  // Only the balancer's thread uses the remaining fields.
  struct remotes *remotes;
  struct operation *running;  // the term's operation
  struct balancer_term *term; // the state of the running term, or NULL
  size_t terms_alive;         // the number of terms that still have references
  int64_t wanted_term;        // the term in which the daemon wants the balancer to run; 0 = stop
  char *wanted_config;
  bool quitting;
  struct balancer_report report; // the latest report
  struct event wake;
  bool woken; // something changed since the round began
};

// The thread's entry point for uv_thread_create(). `arg` is a struct balancer_thread.
void balancer_thread_run(void *arg);

// Messages, posted to the thread's loop.
enum balancer_order_kind { ORDER_START, ORDER_STOP, ORDER_WAKE, ORDER_WHERE, ORDER_ASK, ORDER_QUIT };

struct balancer_order {
  struct balancer_thread *to;
  enum balancer_order_kind what;
  int64_t term;
  char *config;                       // for ORDER_START
  uint64_t number;                    // for ORDER_WHERE
  struct balancer_question *question; // for ORDER_ASK
};
void balancer_obey(void *order); // Carries out an order, and frees it.

// Runs one round (balancer_round.c). Sets *moved if the round has made progress, in which case the next round should
// follow at once. Otherwise the caller should wait for *interval_ms. Returns false and sets err if the round has
// failed.
[[nodiscard]] bool balancer_round(struct operation *op, struct balancer_term *term, int64_t *interval_ms, bool *moved,
                                  struct error *err);
[[nodiscard]] bool balancer_evaluate(struct operation *op, struct balancer_term *term, const char *ns,
                                     struct collection_balance *out, struct error *err);

#endif

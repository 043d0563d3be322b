// The fault kind `crashes`. The primary kills itself once in a run, and the launcher revives it.
//
// The distinct operations outside the test files are numbered in the order of their arrival, and the seed selects one.
// A transaction without a retry causes no finding after a crash, because the crash may have ended the program.
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/net/server/disconnects.h"
#include "common/node/tools/internal.h"
#include "common/tools/tracker/attempts.h"
#include "common/tools/tracker/retries.h"

// Returns the position of the selected operation among the distinct ones, from 1 on. The length of the suite is unknown,
// so any ten consecutive seeds select the first six operations, and one from each of four growing ranges.
static uint64_t selected_position(uint64_t seed) {
  enum { SEEDS = 10, STRIDE = 37, DOUBLINGS = 6 }; // the stride has no factor in common with the width of a range
  static const struct {
    uint64_t first, width;
  } ranges[SEEDS] = {{76, 100}, {1, 1}, {2, 1}, {3, 1}, {4, 1}, {5, 1}, {6, 1}, {7, 4}, {11, 15}, {26, 50}};
  uint64_t digit = seed % SEEDS, round = seed / SEEDS;
  uint64_t width = ranges[digit].width << (digit == 0 ? round % DOUBLINGS : 0);
  return ranges[digit].first + round * STRIDE % width;
}

static bool is_operation(const struct request *r) {
  if (!testing_is_application(r) || is_command(r, "abortTransaction") || is_command(r, "killCursors")) return false;
  return r->command->flags & (CMD_READ | CMD_WRITE | CMD_ENDS_TRANSACTION) ||
         command_counter(r->command) == COUNTER_GETMORE;
}

static bool has_enough_members(const struct request *r) {
  const bson_t *config = repl_config(request_node(r)->repl);
  return config && bson_count_keys(part_at(r->op->arena, config, "members")) >= ELECTION_MEMBERS;
}

// Returns false if a member has already crashed in this run, or if the launcher cannot be told.
static bool claim_crash(struct arena *a) {
  const char *run = getenv(RUN_VARIABLE);
  if (!run) return false;
  int fd = open(arena_printf(a, "%s/" CRASH_FILE, run), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  bool claimed = fd >= 0 && dprintf(fd, "%ld", (long)getpid()) > 0;
  if (!claimed && errno != EEXIST) log_warn("CONTROL", "Failed to announce a crash", "error:s", strerror(errno));
  if (fd >= 0) (void)close(fd);
  return claimed;
}

// A client may notice the broken connections in any order. If the driver cannot retry the selected operation, its
// connection breaks first, so that the error of a concurrent operation does not end the program before.
static void break_connection_first(const struct request *r) {
  enum { HEAD_START_US = 50000 };
  enum retry_class class = retry_class_of(r);
  if (class != RETRY_NEVER_WRITE && class != RETRY_NEVER_DEFINITION) return;
  connection_abort(r->conn, ERR_ClientDisconnect);
  (void)usleep(HEAD_START_US); // blocks on purpose, because a crashed member serves no other request
}

// Returns the position of a new distinct operation, or else 0. The test files have their own numbering.
static int64_t count_candidate(struct injector *in, const struct victim *v) {
  struct map *seen = v->origin.is_test ? in->test_operations : in->shapes[FAULT_CRASH];
  int64_t *count = v->origin.is_test ? &in->history.test_crash_candidates : &in->history.crash_candidates;
  uint64_t shape = victim_hash(0, v);
  if (map_count(seen) == MAX_SHAPES || map_put(seen, &shape, sizeof shape, in)) return 0;
  *count = (int64_t)map_count(seen);
  return *count;
}

void crash_if_selected(struct member_testing *m, const struct request *r) {
  struct injector *in = m->tracker->injector;
  struct arena *a = r->op->arena;
  const struct testing_settings *s = &m->tracker->settings;
  if (s->survey != SURVEY_OFF || !is_operation(r) || !repl_in_office(request_node(r)->repl)) return;
  if (!has_enough_members(r)) {
    in->history.chances.kinds[CHANCE_NO_ELECTION] |= 1U << FAULT_CRASH;
    return;
  }
  // All commits look alike, so the transaction identifies a commit.
  const struct attempt *committed = is_command(r, "commitTransaction") ? current_attempt(r) : NULL;
  struct victim victim = committed ? committed->victim : injector_victim_of(in, r);
  bool is_spared = victim.spared || attempt_is_spared(r);
  fault_chances_note(&in->history.chances, 1U << FAULT_CRASH, is_spared);
  if (is_spared) return;
  int64_t position = count_candidate(in, &victim);
  int64_t selected = s->crash_at ? s->crash_at : (int64_t)selected_position((uint64_t)in->seed);
  if (position != selected || victim.origin.is_test != s->crash_in_tests || !claim_crash(a)) return;
  struct fault_event e = {.kind = FAULT_CRASH,
                          .moment = r->autocommit_given ? IN_TRANSACTION : BEFORE_OPERATION,
                          .target = m->tracker->host.host_port,
                          .detail = arena_printf(a, "distinct operation %lld", (long long)position),
                          .subject = victim_describe(a, &victim)};
  (void)injector_note_fault(in, r, &e);
  member_save_records(m);
  break_connection_first(r);
  (void)raise(SIGKILL);
}

// The cluster simulation: `make simulate-cluster SEED=1`. See README.md.
//
// One seed runs in this process, so that a debugger needs no special settings. Several seeds run in child processes.
#include <execinfo.h>
#include <fcntl.h>
#include <getopt.h>
#include <limits.h>
#include <malloc.h>
#include <stdarg.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/simulator/kernel/kernel.h"
#include "tests/simulator/rules/histories.h"
#include "tests/simulator/rules/situations.h"
#include "tests/simulator/rules/verdicts.h"

enum { PROCESSOR_SECONDS = 120, MAX_JOBS = 256, MAX_FRAMES = 40, SIGNAL_STACK_BYTES = 1 << 18, USAGE_ERROR = 2 };

enum { COMPLETE_SEEDS = 100 }; // this many runs of the default mix must reach every situation

struct settings {
  uint64_t first, last;
  bool many;
  long jobs;
  const char *folder, *workload;
  enum rollbacks_choice rollbacks;
  bool regions;
  const char *command; // repeats a run if SEED=N is appended
};

struct job {
  pid_t pid; // 0 if the place is free
  uint64_t seed;
  FILE *output;
};

static struct run_request request;
static bool keeps_log; // also if the run passes
static bool keeps_histories;

void __gcov_dump(void) __attribute__((weak)); // exists in a coverage build

// --- one run ---

static double processor_seconds(int who) {
  struct rusage used;
  (void)getrusage(who, &used);
  return (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
         (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
}

[[noreturn]] static void finish(int status) {
  if ((status || keeps_log) && trace_save(request.folder)) (void)printf("log: %s/merged.log\n", request.folder);
  if (keeps_histories && !histories_save(request.folder)) perror("simulate-cluster: cannot write the histories");
  verdicts_report(false);
  (void)printf("%.1f virtual seconds, %llu thread switches, %.2f processor seconds\n", (double)now / SECOND,
               (unsigned long long)scheduler_switches(), processor_seconds(RUSAGE_SELF));
  (void)printf("seed %llu %s, trace %016llx\n", (unsigned long long)request.seed, status ? "FAILED" : "passed",
               (unsigned long long)trace_hash());
  (void)fflush(stdout);
  if (__gcov_dump) __gcov_dump();
  _exit(status ? 1 : 0); // the destructors of the daemons' libraries must not run
}

[[noreturn]] void run_fail(const char *format, ...) {
  va_list ap;
  va_start(ap, format);
  (void)printf("VIOLATION: ");
  (void)vprintf(format, ap);
  (void)printf("\n");
  va_end(ap);
  finish(1);
}

// NOLINTBEGIN(bugprone-signal-handler): the run ends here, and its evidence is worth the risk of unsafe calls.
static void on_fatal_signal(int number) {
  void *frames[MAX_FRAMES];
  (void)fflush(stdout);
  backtrace_symbols_fd(frames, backtrace(frames, MAX_FRAMES), STDOUT_FILENO);
  run_fail("%s in %s", strsignal(number), current_thread ? current_process->machine->name : "the simulator");
}
// NOLINTEND(bugprone-signal-handler)

// Page faults would otherwise take a tenth of a run, mostly for the contents of the simulated disks.
static void use_huge_pages(void) {
  enum { HEAP_BYTES = 1 << 30, PAGE_BYTES = 4096 };
  (void)mallopt(M_MMAP_MAX, 0);
  (void)mallopt(M_TOP_PAD, HEAP_BYTES);
  (void)mallopt(M_TRIM_THRESHOLD, INT_MAX);
  char *volatile first = malloc(HEAP_BYTES / 2); // extends the heap
  if (first) (void)madvise(first - (uintptr_t)first % PAGE_BYTES, HEAP_BYTES, MADV_HUGEPAGE);
  free(first);
}

[[noreturn]] static void run_seed(const struct settings *s, uint64_t seed) {
  static const int fatal[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGXCPU};
  static char folder[PATH_MAX], signal_stack[SIGNAL_STACK_BYTES];
  (void)snprintf(folder, sizeof folder, "%s/seed-%llu", s->folder, (unsigned long long)seed);
  request = (struct run_request){.seed = seed,
                                 .folder = folder,
                                 .workload = s->workload,
                                 .rollbacks = s->rollbacks,
                                 .regions = s->regions,
                                 .watched = keeps_histories};
  (void)sigaltstack(&(stack_t){.ss_sp = signal_stack, .ss_size = sizeof signal_stack}, NULL);
  for (size_t i = 0; i < sizeof fatal / sizeof *fatal; i++)
    (void)sigaction(fatal[i], &(struct sigaction){.sa_handler = on_fatal_signal, .sa_flags = SA_ONSTACK}, NULL);
  // A loop that makes no call would never advance the virtual clock.
  (void)setrlimit(RLIMIT_CPU, &(struct rlimit){PROCESSOR_SECONDS, 2 * PROCESSOR_SECONDS});
  (void)setvbuf(stdout, NULL, _IOLBF, 0);
  (void)clearenv();
  use_huge_pages();
  process_start_driver(&request, finish);
}

// --- many runs ---

static void job_start(struct job *j, const struct settings *s, uint64_t seed) {
  (void)fflush(stdout);
  *j = (struct job){.seed = seed, .output = tmpfile()};
  j->pid = j->output ? fork() : -1;
  if (j->pid < 0) {
    perror("simulate-cluster: cannot start a run");
    exit(USAGE_ERROR);
  }
  if (j->pid) return;
  (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
  (void)dup2(fileno(j->output), STDOUT_FILENO);
  (void)dup2(fileno(j->output), STDERR_FILENO);
  run_seed(s, seed);
}

// Prints the run's first violation and its last line. Returns whether the run has passed.
static bool job_finish(struct job *j, const struct settings *s, int status) {
  char *line = NULL;
  size_t capacity = 0;
  bool violation_shown = false;
  rewind(j->output);
  while (getline(&line, &capacity, j->output) > 0) {
    bool is_violation = !strncmp(line, "VIOLATION", strlen("VIOLATION"));
    if (is_violation ? !violation_shown : !strncmp(line, "seed ", strlen("seed "))) (void)fputs(line, stdout);
    violation_shown |= is_violation;
  }
  if (status) (void)printf("  repeat it with: %s SEED=%llu\n", s->command, (unsigned long long)j->seed);
  free(line);
  (void)fclose(j->output);
  j->pid = 0;
  return status == 0;
}

static int run_seeds(const struct settings *s) {
  static struct job jobs[MAX_JOBS];
  uint64_t count = s->last - s->first + 1, started = 0, failed = 0;
  for (uint64_t finished = 0; finished < count; finished++) {
    for (long i = 0; i < s->jobs && started < count; i++)
      if (!jobs[i].pid) job_start(&jobs[i], s, s->first + started++);
    int status;
    pid_t pid = wait(&status);
    for (long i = 0; i < s->jobs; i++)
      if (jobs[i].pid == pid) failed += !job_finish(&jobs[i], s, status);
  }
  bool complete = count < COMPLETE_SEEDS || situations_report() || s->workload;
  if (!complete) (void)printf("VIOLATION: the runs no longer reach every situation\n");
  complete = tallies_report() && complete;
  verdicts_report(true);
  (void)printf("%llu seeds, %llu failed, %.1f processor seconds\n", (unsigned long long)count,
               (unsigned long long)failed, processor_seconds(RUSAGE_CHILDREN));
  return failed || !complete;
}

// --- options ---

// Reads N or A-B.
static bool read_seeds(const char *text, struct settings *s) {
  char *end;
  if (*text < '0' || *text > '9') return false;
  s->first = s->last = strtoull(text, &end, 10);
  if (s->many && *end == '-' && end[1] >= '0' && end[1] <= '9') s->last = strtoull(end + 1, &end, 10);
  return !*end && s->first <= s->last && s->last < UINT64_MAX;
}

static bool read_settings(int argc, char **argv, struct settings *s) {
  static const struct option options[] = {{"seed", required_argument, NULL, 'n'},
                                          {"seeds", required_argument, NULL, 'N'},
                                          {"jobs", required_argument, NULL, 'j'},
                                          {"folder", required_argument, NULL, 'f'},
                                          {"workload", required_argument, NULL, 'w'},
                                          {"rollbacks", required_argument, NULL, 'r'},
                                          {"command", required_argument, NULL, 'c'},
                                          {"log", no_argument, NULL, 'l'},
                                          {"histories", no_argument, NULL, 'h'},
                                          {"regions", no_argument, NULL, 'R'},
                                          {0}};
  for (int o; (o = getopt_long(argc, argv, "", options, NULL)) >= 0;) {
    s->many |= o == 'N';
    if (o == '?' || ((o == 'n' || o == 'N') && !read_seeds(optarg, s))) return false;
    if (o == 'j') s->jobs = strtol(optarg, NULL, 10);
    if (o == 'f') s->folder = optarg;
    if (o == 'w') s->workload = optarg;
    if (o == 'r' && strcmp(optarg, "0") != 0 && strcmp(optarg, "1") != 0) return false;
    if (o == 'r') s->rollbacks = *optarg == '1' ? ROLLBACKS_ALWAYS : ROLLBACKS_NEVER;
    if (o == 'c') s->command = optarg;
    s->regions |= o == 'R';
    keeps_log |= o == 'l';
    keeps_histories |= o == 'h';
  }
  if (s->jobs > MAX_JOBS) s->jobs = MAX_JOBS;
  return optind == argc && s->jobs >= 1;
}

int main(int argc, char **argv) {
  struct settings s = {
      .first = 1, .last = 1, .jobs = 1, .folder = "build/simulator/runs", .command = "make simulate-cluster"};
  if (!read_settings(argc, argv, &s)) {
    (void)fprintf(stderr, "usage: simulate-cluster [--seed N | --seeds A-B] [--jobs N] [--workload NAME] [--log] "
                          "[--histories] [--rollbacks 0|1] [--regions] [--folder DIR] [--command TEXT]\n");
    return USAGE_ERROR;
  }
  situations_start();
  verdicts_start();
  if (!s.many) run_seed(&s, s.first);
  int status = run_seeds(&s);
  (void)fflush(stdout);
  _exit(status);
}

// The interface through which the driver controls the simulated machines, and observes them.
//
// All times are virtual nanoseconds. Only a thread of the driver may call these functions, unless stated otherwise.
#ifndef SHARDLET_SIMULATOR_CONTROL_H
#define SHARDLET_SIMULATOR_CONTROL_H

#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

#define MICROSECOND INT64_C(1000)
#define MILLISECOND INT64_C(1000000)
#define SECOND INT64_C(1000000000)
#define HOUR (3600 * SECOND)
#define DISK_PATH "/simulated-disk" // the directory that exists on each machine's disk

enum { MAX_MACHINES = 40 };

// A machine runs one process at a time. The driver may change the settings at any moment.
struct machine {
  char name[32];
  int index; // 0 is the driver's machine, which has no disk
  int port;
  struct sim_process *process; // NULL if none runs
  struct disk *disk;
  bool is_outside; // it runs `shardlet watch`, and does not belong to the cluster
  bool suspended;
  int64_t suspended_at, suspended_time; // the monotonic clock does not count the suspended time

  int64_t wall_offset;
  int64_t step_time;  // the most that reading the clock takes
  int64_t sync_time;  // the most that a sync usually takes
  int64_t stall_time; // the most that a thread is occasionally kept from running
  int64_t syncs_from; // no sync completes before this time
  int hold;           // identifies the hold of an operation at a fail point; 0 releases the operation
  int descriptor_limit;
  int64_t disk_bytes, disk_files; // the capacity of the disk
};

struct machine *machine_new(const char *name, int port);
struct machine *machine_at(int port); // NULL if there is none
struct machine *machine_driver(void);
struct machine *machine_current(void); // any thread may call it
// Advances the time by that of a short computation. Any thread may call it.
void machine_compute(void);
extern int64_t latest_wall_time; // the largest that any machine has read
// Starts a daemon or `shardlet` with a copy of `argv`, whose first word selects the program. kill() and waitpid() accept the result.
pid_t machine_start(struct machine *m, char *const *argv);
// Discards or tears the unsynced writes. If a process runs, it ends without closing its connections.
void machine_cut_power(struct machine *m);
// Disconnects a machine whose process is paused, and stops its monotonic clock, as a hypervisor does. The process
// therefore cannot notice the pause.
void machine_suspend(struct machine *m);
// Reconnects the machine before its process continues. Each connection continues at a random time within `spread`.
void machine_resume(struct machine *m, int64_t spread);
void machine_erase_disk(struct machine *m); // no process may run
int64_t machine_used_bytes(const struct machine *m);
int64_t machine_used_files(const struct machine *m);
// Calls fn for each file below a directory of DISK_PATH, with the content that a power cut cannot take. The observer may
// call it.
void machine_each_durable_file(const struct machine *m, const char *directory,
                               void (*fn)(void *ctx, const char *name, const void *data, size_t length), void *ctx);

// While this is true, a thread, a sync or a segment occasionally takes far longer than usual.
extern bool rare_delays;
// The most that a poll without a timeout takes while rare_delays is true.
extern int64_t long_poll_time;
// While rare_delays is true, one in this many calls that read or change a file waits for the disk.
extern int file_calls_per_delay;

// --- the network ---

enum link_state {
  LINK_UP,
  LINK_SILENT, // bytes wait until the link is up again
  LINK_CUT,    // connections are reset and refused
};

struct network_settings {
  int64_t latency;     // the most that a segment usually takes
  size_t buffer_bytes; // the unread bytes at which a sender must wait
  int split_percent;   // the share of writes that arrive in two pieces
};
extern struct network_settings network;

void link_set(const struct machine *from, const struct machine *to, enum link_state state, int64_t delay);
bool links_have_delay(void);
void link_reset_connections(const struct machine *a, const struct machine *b);
// Lets nothing arrive on the existing connections for this long. The duration 0 delivers the overdue bytes at once.
void link_hold(const struct machine *from, const struct machine *to, int64_t duration);

struct endpoint;
// Delays the bytes that are in transit to the endpoint, as if they had been lost and were sent again. If `resets_sender`
// is true, the sender sees a reset at once, as if a proxy had failed. Its retry can then overtake the original.
void endpoint_delay(struct endpoint *to, int64_t delay, bool resets_sender);
// Works like endpoint_delay(), but the delay lasts until endpoint_release().
void endpoint_hold(struct endpoint *to, bool resets_sender);
void endpoint_release(struct endpoint *to);
extern int overtaken_messages; // counts the delays and holds with `resets_sender`

// --- observing ---

enum moment_kind {
  MOMENT_MESSAGE,    // the machine has sent bytes
  MOMENT_LOG,        // the machine has logged a line
  MOMENT_DISK,       // the machine is about to change its disk
  MOMENT_ENTRY,      // the machine is about to apply a log entry
  MOMENT_STEP,       // an operation has reached the fail point `index`, whose name is `call`
  MOMENT_TRUNCATING, // the machine is about to remove its log entries from the index on
  MOMENT_APPENDING,  // the machine is about to store a log entry, which has no data unless it is a command
  MOMENT_WRITTEN,    // the machine has finished a batch of such changes
  // In the following kinds, the index 0 stands for the member's current term.
  MOMENT_STORED,   // the machine's Raft log has stored an entry
  MOMENT_SNAPSHOT, // the machine has stored a snapshot up to the index
  MOMENT_CUT,      // the machine has removed its entries up to the index
  MOMENT_COUNTED,  // the machine's Raft state counts an entry as stored
  MOMENT_PROMISE,  // the peer has received the machine's vote, or its acknowledgement of an entry
};

struct moment {
  enum moment_kind kind;
  struct machine *machine;
  struct machine *peer;      // the receiver of a message
  struct endpoint *endpoint; // receives the message
  const char *data;          // the bytes, the line, the entry or the file's name; not terminated
  size_t length;
  const char *call;           // the operation on the disk
  uint64_t index, term, time; // of the entry
};

// The observer runs in the thread that causes the moment, so it must not allocate memory, read the clock or wait. If it
// returns true, that thread is suspended and moment_await() returns.
extern bool (*moment_observer)(const struct moment *m);
// Passes the moment to the observer. Any thread may call it, and that thread may be suspended or killed.
void moment_report(const struct moment *m);
bool moment_await(int64_t timeout); // returns false after the timeout

int64_t virtual_now(void); // does not advance the clock, so the observer may call it
// Returns the total time in which no message was in transit, no sync was running and no thread was ready to run. Only
// a timer can end such a period. The result is valid only if rare_delays has never been set.
int64_t virtual_idle_time(void);
// Returns a stream whose lines go into the merged log.
FILE *trace_stream(void);
// Returns a stream that reads the merged log so far.
FILE *trace_reader(void);
// Prints the reason, and ends the run as failed. Any thread may call it.
[[noreturn]] void run_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));

// --- defined by the driver ---

enum rollbacks_choice { ROLLBACKS_BY_SEED, ROLLBACKS_ALWAYS, ROLLBACKS_NEVER }; // the daemons' parameter rollbacks

struct run_request {
  uint64_t seed;
  const char *folder;   // receives the merged log and other evidence
  const char *workload; // NULL lets the seed choose
  enum rollbacks_choice rollbacks;
  bool regions; // the cluster has regions, whatever the seed chooses
  bool watched; // `shardlet watch` runs beside any workload
};
// Runs as the main thread of the first process. Returns 0 if the run has found no violation.
int driver_main(const struct run_request *request);

#endif

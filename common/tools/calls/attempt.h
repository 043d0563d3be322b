// One command of an application, as a daemon reports it to `shardlet watch` (attempt_log.h).
#ifndef SHARDLET_TOOLS_CALLS_ATTEMPT_H
#define SHARDLET_TOOLS_CALLS_ATTEMPT_H

#include <stdint.h>

enum attempt_kind : uint8_t {
  ATTEMPT_OTHER,
  ATTEMPT_READ, // any read that drivers retry
  ATTEMPT_WRITE,
  ATTEMPT_COMMIT,
  ATTEMPT_ABORT,
  ATTEMPT_GET_MORE,
  ATTEMPT_WATCH, // an aggregate that opens a change stream
};

enum attempt_flags : uint16_t {
  // The request:
  ATTEMPT_HAS_NUMBER = 1 << 0, // it has a txnNumber
  ATTEMPT_IN_TRANSACTION = 1 << 1,
  ATTEMPT_STARTS_TRANSACTION = 1 << 2,
  ATTEMPT_OF_STREAM = 1 << 3, // a failed getMore can lack this flag
  ATTEMPT_RESUMES = 1 << 4,   // it opens a change stream at a token or a time, or a transaction with afterClusterTime
  ATTEMPT_AWAITS = 1 << 5,    // a getMore has waited for new data
  // The error:
  ATTEMPT_RETRIABLE = 1 << 6, // drivers retry a read or resume a stream after it
  ATTEMPT_TRANSIENT = 1 << 7, // it has the label TransientTransactionError
  ATTEMPT_OWN_ERROR = 1 << 8, // a healthy cluster would give it too
  // The reasons why the client has no reply. If it leaves just after the error MaxTimeMSExpired, the log repeats the attempt
  // with its code and ATTEMPT_LEFT.
  ATTEMPT_LEFT = 1 << 9,     // the client has closed the connection
  ATTEMPT_DROPPED = 1 << 10, // the daemon has closed it, or it is about to if the attempt is running
  ATTEMPT_RUNNING = 1 << 11,
  // It was running when its daemon was last seen. Only the reader sets this flag, and it also clears ATTEMPT_RUNNING if that
  // process has ended.
  ATTEMPT_LOST = 1 << 12,
  // The effect of a write or a commit that gave its client no success; without either flag, it had none:
  ATTEMPT_APPLIED = 1 << 13,
  ATTEMPT_IN_DOUBT = 1 << 14,
  // Its driver has a deadline for the whole call, such as timeoutMS, and retries until then. If `max_time_ms` is 0, the driver
  // only may have one. A success lacks this flag.
  ATTEMPT_HAS_DEADLINE = 1 << 15,
};

// A reply carries these bytes unchanged, so a change of the layout or of the values needs a new ATTEMPT_FORMAT.
struct call_attempt {
  uint64_t id;      // the opid
  uint64_t session; // a hash of the lsid, or 0
  int64_t txn_number;
  // A hash of what a retry repeats. That is the namespace for a change stream or a getMore, and the whole command for a read
  // outside transactions. In a transaction, the low 32 bits cover the command's name and namespace. The others cover its
  // arguments, which a retry may compute again.
  uint64_t subject;
  // The time in which the client waited, in clock_mono_us() time. It begins after the time for which a getMore may await
  // data, and it ends when the connection closes.
  int64_t start_us, end_us;
  int32_t code;
  uint32_t events; // the number of change events in the reply
  uint32_t max_time_ms;
  enum attempt_flags flags;
  enum attempt_kind kind;
  uint8_t application; // a position in the daemon's list of names, or ATTEMPT_FURTHER_APPLICATIONS
};

enum { ATTEMPT_FORMAT = 2, ATTEMPT_FURTHER_APPLICATIONS = UINT8_MAX };

static_assert(sizeof(struct call_attempt) == 64 && __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__);

#endif

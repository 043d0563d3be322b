// Classifies a request by what a driver does if it fails. Chaos must not make a correct application see an error, so
// this decides which requests a fault may hit.
#ifndef SHARDLET_WORKLOAD_TESTING_RETRIES_H
#define SHARDLET_WORKLOAD_TESTING_RETRIES_H

#include "common/service/requests/command.h"

enum retry_class {
  RETRY_NOT_NEEDED,      // a read, which the router retries, or a command that no fault affects
  RETRY_BY_DRIVER,       // a retryable write or a commit; the driver sends it a second time, but not a third
  RETRY_BY_TRANSACTION,  // a statement of a transaction, which withTransaction runs again
  RETRY_NEVER_WRITE,     // a write of documents without a transaction number
  RETRY_NEVER_DEFINITION // DDL, an administrative write, or a pipeline that writes
};

enum write_risk {
  WRITE_HARMLESS,      // changes several documents, which no driver can retry, but is idempotent; or expects no reply
  WRITE_NOT_RETRYABLE, // would be retryable if the application had not turned retryable writes off
  WRITE_NOT_IDEMPOTENT // changes a document again if it is sent again
};

enum retry_class retry_class_of(const struct request *r);
// Judges a write of the class RETRY_NEVER_WRITE after it was applied. May yield.
enum write_risk write_risk_of(const struct request *r);

#endif

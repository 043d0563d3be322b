// The kinds of finding, and the identity of a finding in a baseline.
#ifndef SHARDLET_LAUNCHER_KINDS_H
#define SHARDLET_LAUNCHER_KINDS_H

#include "common/base/error.h"

#define UNHANDLED_ERROR "unhandled-error" // the kind that only --errors reports; such findings come last
// The word of --failOn for the rejections that 0.7.0 did not report. Such a finding has it in its field `check`.
#define REJECTED_REQUEST "rejected-request"

struct kind {
  const char *name, *title;
  const char *advice; // NULL if each finding needs its own explanation and remedy
  bool depends_on_key;
  bool in_first_baselines; // baselines without the field `kinds` could contain it
  const char *help;        // the usual remedy
  bool opt_in;             // "--failOn all" omits it, because it could fail a run that an earlier release has passed
};

extern const struct kind finding_kinds[]; // ends with an entry whose name is NULL

// Returns true if a plain replica set can report this kind.
bool kind_occurs_on_plain_set(const struct kind *k);
// Returns true if a member of a plain replica set has written this reply to shardletReport.
bool report_is_of_plain_set(const bson_t *reply);

// Returns a kind with only a name and a title if a newer router has reported it.
const struct kind *kind_named(struct arena *a, const char *name);

// Returns an id that a finding of the JSON report shares with the variants of its query. It does not depend on the
// database, on the generated part of a collection's name, or on the sites. Baselines are compared by this id.
const char *finding_group(struct arena *a, const bson_t *finding);

#endif

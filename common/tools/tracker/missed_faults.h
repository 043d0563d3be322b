// Explains why an enabled kind of fault has never occurred. A report without errors proves nothing about such a kind.
// No function here yields.
#ifndef SHARDLET_WORKLOAD_TESTING_MISSED_FAULTS_H
#define SHARDLET_WORKLOAD_TESTING_MISSED_FAULTS_H

#include "common/bson/doc_array.h"
#include "common/workload/fault_kinds.h"

enum { ELECTION_MEMBERS = 3 }; // a smaller set cannot elect a successor of its primary

enum fault_chance {
  CHANCE_ELIGIBLE,    // a request was of the type that the fault needs
  CHANCE_SPARED,      // chaos has spared such a request
  CHANCE_POSTPONED,   // the fault was due, but it had to wait for another request
  CHANCE_UNRECORDED,  // the fault needs the setting `record`
  CHANCE_NO_ELECTION, // the replica sets have fewer than ELECTION_MEMBERS
  CHANCES,
};

// The observations of one daemon.
struct fault_chances {             // all zero: none
  unsigned kinds[CHANCES];         // the sets of the kinds to which each observation applies
  char failures[FAULT_KINDS][200]; // why the last attempt failed; "" if none has
};

// The reason for each kind. It is NULL if the kind is not enabled or has occurred.
struct missed_faults {
  const char *reasons[FAULT_KINDS];
};

// Notes a request that the kinds in the set `kinds` could hit, unless it is spared.
static inline void fault_chances_note(struct fault_chances *c, unsigned kinds, bool is_spared) {
  c->kinds[is_spared ? CHANCE_SPARED : CHANCE_ELIGIBLE] |= kinds;
}

// Appends the field `missed` with this daemon's reasons for the kinds in the set `kinds`.
void fault_chances_export(const struct fault_chances *c, unsigned kinds, bool is_survey, bson_t *out);
// Reads the field `missed` of a daemon or of a cluster. Keeps the reason of the one that came closest to a fault.
void missed_faults_merge(struct arena *a, struct missed_faults *m, const bson_t *doc);
void missed_faults_append(const struct missed_faults *m, bson_t *chaos); // Appends `missed`, unless it is empty.
// Adds sentences about the kinds of a router's schedule. The other kinds are absent from many ordinary runs.
void missed_faults_add_notes(struct arena *a, const struct missed_faults *m, struct bson_array *notes);

#endif

// The environment variables and settings through which `shardlet test` sets up its routers, or the members of a plain
// replica set.
#ifndef SHARDLET_WORKLOAD_TEST_RUN_H
#define SHARDLET_WORKLOAD_TEST_RUN_H

// The private directory of the run. It holds the hooks, the files PORT.sites and the files *.records.
#define RUN_VARIABLE "SHARDLET_RUN"
// The directory to which the paths of source files are relative.
#define SOURCES_VARIABLE "SHARDLET_SOURCES"
// Set if the router stands in for a mongod that the suite has started. The value is the name of the replica set that
// its clients expect, or is empty. It is also set for a member that the suite has started, which ignores the value.
#define STAND_IN_VARIABLE "SHARDLET_STAND_IN"
// The path of a file that holds a shardletConfigure command as BSON. A member applies it before it accepts connections.
#define SETTINGS_VARIABLE "SHARDLET_TEST_SETTINGS"
// The kinds of chaos that the user has given to `shardlet`, separated by ", ". They work even if faults are off.
#define CHAOS_VARIABLE "SHARDLET_ALLOWED_CHAOS"
// The file in the run's directory that a primary creates before the chaos kind `crashes` kills it. It holds the id of
// the process as decimal text. No member crashes while the file exists.
#define CRASH_FILE "crashed"
// While a process has records that its file lacks, the run's directory holds a file with the process's id and this
// suffix. The file contains a phrase such as "the router HOST:PORT".
#define UNSAVED_SUFFIX ".unsaved"
// The beginning of a report's note that most suites get in every run, so that the terminal omits it.
#define NOTE_ON_FEW_DOCUMENTS "There is too little data to judge"
// The beginning of a note that can explain a failed test, so that the terminal prints it after a failure too.
#define NOTE_ON_DELAYED_EVENTS "An idle shard delays change events"

// The values of the setting `survey`, with which --saveBaseline searches for the findings that any seed could cause.
// During a survey, chaos follows no schedule, and it reports each write that it could fail instead of failing it.
enum survey {
  SURVEY_OFF,
  SURVEY_COMMITS,    // aborts transactions at their commits
  SURVEY_STATEMENTS, // aborts transactions at each of their statements in turn
};

#endif

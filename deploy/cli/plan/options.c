// The options of `shardlet plan`.
#include "deploy/cli/option_rows.h"
#include "deploy/cli/option_tables.h"

static const struct option plan_options[] = {
    LIST("dump", "PATH...",
         "Read documents from mongodump directories, .bson files, archives or JSON exports. They may be compressed "
         "or in a tar or ZIP archive. - is standard input."),
    LIST("queries", "PATH...",
         "Read queries from JSON logs of mongod or mongos, exports of system.profile, $listSampledQueries or "
         "$queryStats, or JSON reports of 'shardlet test'. A path may be a directory or a tar or ZIP archive."),
    STRING("shards", "LIST", "Up to four numbers of shards to compare, each from 2 to 64, such as 2,4,8 (default: 4)."),
    NUMBER("chunkSize", "MB", 1, 1024, "Chunk size in megabytes, up to 1024 (default: 128)."),
    STRING("growth", "N", "Factor by which the data will grow, from 1 to 1000000 (default: 1)."),
    FLAG("try", "Rehearse the recommended or given keys on a temporary cluster, and compare the predictions with "
                "measurements. In a terminal, the cluster stays open."),
    NUMBER("trySize", "MB", 1, 4096,
           "Size of the sample that --try loads from a larger dump, up to 4096 (default: 128)."),
    {0},
};

static const struct option candidates_options[] = {
    LIST("shardKey", "PATTERN=KEY",
         "Include KEY among the candidates of the collections that match PATTERN, for example "
         "'shop.orders={customerId: 1}'. May be repeated."),
    {0},
};

static const struct option plan_report_options[] = {
    LIST("report", "FILE",
         "Write the report to FILE as JSON (.json), Markdown (.md) or HTML (.html). May be repeated."),
    STRING("saveKeys", "FILE", "Write the recommended keys to a YAML file for 'shardlet test --config'."),
    STRING("script", "FILE", "Write the mongosh commands that apply the recommended or given keys."),
    FLAG("showValues", "Name the largest values of each key. Without this option, no report contains a value."),
    FLAG("json", "Print the report as JSON."),
    {0},
};

// A configuration file is written for `shardlet test`, so only its keys apply to a plan.
const struct option_group plan_group = {NULL, plan_options, false}, candidates_group = {NULL, candidates_options, true},
                          plan_report_group = {"Report", plan_report_options, false};

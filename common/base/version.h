// The version strings that the programs report.
#ifndef SHARDLET_BASE_VERSION_H
#define SHARDLET_BASE_VERSION_H

extern const char shardlet_version[];     // the MongoDB release whose behaviour and protocol clients can expect
extern const char shardlet_own_version[]; // shardlet's own release
extern const char shardlet_compiler[];    // the compiler's name and version, such as "GCC 16.2.0"

#endif

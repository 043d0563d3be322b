// Includes cmocka after the headers that it requires.
#ifndef SHARDLET_TESTS_ASSERTIONS_H
#define SHARDLET_TESTS_ASSERTIONS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#endif

// The system headers that most files use. The Makefile compiles them once and adds them to each C file, because parsing
// them would otherwise take much of the build's time. A file must still include every header that it needs.
#include <bson/bson.h>
#include <errno.h>
#include <math.h>
#include <pthread.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <uv.h>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

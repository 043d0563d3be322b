// cmocka 2 defines a macro stop(), which is also the name of many tests' teardown functions. With that version,
// tests.mk includes this header before each test.
#include <cmocka.h>

#undef stop

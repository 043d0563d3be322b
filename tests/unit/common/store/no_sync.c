// Replaces fsync in the store's tests, so that neither their results nor their duration depend on the speed of the
// disk. The functions are weak, because some tests count the calls.
#include <unistd.h>

__attribute__((weak)) int fsync(int fd) {
  return 0;
}

__attribute__((weak)) int fdatasync(int fd) {
  return 0;
}

#include "common/base/stack_growth.h"

_Thread_local struct stack_growth stack_growth;

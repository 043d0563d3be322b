// Server parameters whose value is a number from 0 to 1. parameters.c implements them.
#ifndef SHARDLET_SERVICE_FRACTION_PARAMETER_H
#define SHARDLET_SERVICE_FRACTION_PARAMETER_H

#include "common/service/parameters/parameters.h"

// Declares a parameter that can be set at run time, as parameters_add_int() does.
void parameters_add_fraction(struct parameters *p, const char *name, double *value);

#endif

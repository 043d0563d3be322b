// Loopback ports for tests that run concurrently.
#ifndef SHARDLET_TESTS_PORTS_H
#define SHARDLET_TESTS_PORTS_H

// Returns a free port, or fails the case. No other test or launcher takes the port until this program exits or has
// requested 400 more ports, even while nothing listens on it. Only one thread may call this function.
int free_port(void);

#endif

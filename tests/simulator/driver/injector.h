// The faults of a run (nemesis.c), as the building blocks of its episodes (episodes.c). Only the driver's main thread may
// call these functions. A fault that conflicts with an active one is skipped.
#ifndef SHARDLET_SIMULATOR_INJECTOR_H
#define SHARDLET_SIMULATOR_INJECTOR_H

#include "tests/simulator/driver/driver.h"

struct injector;

// Chooses the run's kinds of fault. `without` has a bit for each excluded enum fault_kind.
struct injector *injector_start(struct fleet *f, uint64_t seed, uint32_t without);
// Waits until all faults have ended, and frees the injector.
void injector_finish(struct injector *in);

// Starts a burst of operations, and injects faults at a random moment within it.
void injector_random_episode(struct injector *in);
// Injects any of the run's kinds of fault, usually on this daemon.
void injector_strike(struct injector *in, struct member_daemon *d);
// Injects a fault after which the member's replica set needs a new primary.
void injector_depose(struct injector *in, struct member_daemon *d);
// Stops all other members of this member's replica set for longer than a primary remains in office without them.
void injector_leave_alone(struct injector *in, const struct member_daemon *d);
// Leaves a primary without a majority while the clients write. Afterwards, the others either return to it or elect a
// successor without it.
void injector_strand(struct injector *in, struct member_daemon *primary);
// Starts a burst, and cuts off, pauses or kills all daemons of a random region at a moment within it.
void injector_lose_region(struct injector *in);
// Kills most of the daemon's operations with killOp.
void injector_interrupt(struct injector *in, struct member_daemon *d);
// Makes the member's replica set unreachable for longer than the other daemons wait for it.
void injector_outage(struct injector *in, struct member_daemon *d);

// Lets time pass, and ends the faults that are due meanwhile.
void injector_wait(struct injector *in, int ms);
// Waits until the active faults have ended and a new primary has had time to recover.
void injector_await_recovery(struct injector *in);

// Replaces a shard's primary without its knowledge, and checks that it confirms no read or empty write (deposed.c).
void deposed_primary_episode(struct fleet *f, struct injector *in, struct rng *rng);

#endif

// The provenance of a write concern that a daemon has chosen. Its "majority" is satisfied by the commit, even if an
// arbiter took part in it, so that migrations and DDL commands continue without a secondary.
#ifndef SHARDLET_NET_REMOTE_PROVENANCE_H
#define SHARDLET_NET_REMOTE_PROVENANCE_H

#define INTERNAL_PROVENANCE "internalWriteDefault"
// The provenance of the write concern that a request gets if neither the client nor the cluster specifies one.
#define IMPLICIT_PROVENANCE "implicitDefault"

#endif

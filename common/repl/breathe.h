// Keeps a member responsive during a long step that must not yield.
#ifndef SHARDLET_REPL_BREATHE_H
#define SHARDLET_REPL_BREATHE_H

// Exchanges Raft messages and answers `ping` and `hello`. It applies no entry, changes no role and runs no other work, so
// the caller's checks stay valid. If the member loses its leadership meanwhile, the caller's proposal is refused. `repl`
// is a struct repl, so that the function can be the pause of a struct breath (common/base/breath.h). Call it in a fiber.
void repl_breathe(void *repl);

#endif

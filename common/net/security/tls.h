// TLS with OpenSSL, as a filter of bytes. It uses no sockets and never waits.
#ifndef SHARDLET_NET_TLS_H
#define SHARDLET_NET_TLS_H

#include "common/base/buf.h"
#include "common/base/options.h"

// Clients may use TLS in the mode TLS_ALLOWED and above. Daemons use it with each other in TLS_PREFERRED and above.
enum tls_mode { TLS_DISABLED, TLS_ALLOWED, TLS_PREFERRED, TLS_REQUIRED };

struct tls; // a process's certificates and settings; any thread may use it

// Reads --tlsMode and the related options. The result lives in `a`, and *out is NULL if TLS is disabled. Fails with
// BadValue, whose message names the option, its file and the reason.
[[nodiscard]] bool tls_from_options(struct arena *a, const struct options *o, struct tls **out, struct error *err);
// Does the same for a program that only connects. It ignores --tlsMode, and a certificate is optional.
[[nodiscard]] bool tls_for_client(struct arena *a, const struct options *o, struct tls **out, struct error *err);
// Reloads the files of those options for all later sessions. It blocks the thread. A failure changes nothing.
[[nodiscard]] bool tls_rotate(struct tls *t, struct error *err);
enum tls_mode tls_mode(const struct tls *t); // t may be NULL

// Describes how another client connects like this process. The paths are absolute, or NULL if no such file is needed.
struct tls_client_settings {
  const char *ca_file, *certificate_file;
  bool any_certificate, any_host_name;
};

const struct tls_client_settings *tls_client_settings(const struct tls *t);

// Returns true if a connection's first bytes (len > 0) begin a TLS handshake.
bool tls_begins(const uint8_t *data, size_t len);

// Returns the absolute path of the file that an option names. Returns NULL without that option or that file.
const char *tls_option_path(struct arena *a, const struct options *o, const char *name);

struct tls_session;

struct tls_session *tls_accept(const struct tls *t);
// Starts a client session. `name` is the host or address that the peer's certificate must have. Call tls_receive() with
// no bytes to begin the handshake.
struct tls_session *tls_connect(const struct tls *t, const char *name);
void tls_session_free(struct tls_session *s); // NULL is allowed

// Processes bytes from the network. Appends the decrypted data to *plain, and any bytes that must be sent in response
// to *wire, even after a failure. Returns NULL while the session continues. Otherwise returns the reason for its end,
// which is "" if the peer has closed it.
[[nodiscard]] const char *tls_receive(struct tls_session *s, const uint8_t *data, size_t len, struct buf *plain,
                                      struct buf *wire);
bool tls_established(const struct tls_session *s);
// Appends the encrypted form of *plain to *wire. false: the session is over.
[[nodiscard]] bool tls_send(struct tls_session *s, const struct buf *plain, struct buf *wire);
// Returns the subject of the peer's certificate in the format of RFC 2253, or NULL if it has presented no valid one.
const char *tls_peer_subject(const struct tls_session *s, struct arena *a);
// Returns the name under which the client of an accepted session can verify this server. That is the name in its
// handshake (SNI), or else the IP address `address` if the certificate has it, or else NULL. The session owns the name.
const char *tls_server_name(const struct tls_session *s, const char *address);

#endif

// TLS by OpenSSL, as a filter of bytes: it knows no socket, and never waits.
#ifndef SHARDLET_NET_TLS_H
#define SHARDLET_NET_TLS_H

#include "common/base/buf.h"
#include "common/base/options.h"

// Clients may use TLS from ALLOWED on, daemons use it among themselves from PREFERRED on.
enum tls_mode { TLS_DISABLED, TLS_ALLOWED, TLS_PREFERRED, TLS_REQUIRED };

struct tls; // a process's certificates and settings; any thread may use it

// From --tlsMode and its kin; lives in `a`. *out is NULL without TLS. err BadValue: the option, its file, and why.
bool tls_from_options(struct arena *a, const struct options *o, struct tls **out, struct error *err);
// Does the same for a program that only connects. It ignores --tlsMode, and a certificate is optional.
bool tls_for_client(struct arena *a, const struct options *o, struct tls **out, struct error *err);
// Reads the files of those options anew, for sessions from now on; blocks. After a failure all is as it was.
bool tls_rotate(struct tls *t, struct error *err);
enum tls_mode tls_mode(const struct tls *t); // t may be NULL

// Describes how another client connects like this process. The paths are absolute, or NULL if no such file is needed.
struct tls_client_settings {
  const char *ca_file, *certificate_file;
  bool any_certificate, any_host_name;
};

const struct tls_client_settings *tls_client_settings(const struct tls *t);

// Whether a connection's first bytes (len > 0) begin a handshake.
bool tls_begins(const uint8_t *data, size_t len);

// Returns the absolute path of the file that an option names. Returns NULL without that option or that file.
const char *tls_option_path(struct arena *a, const struct options *o, const char *name);

struct tls_session;

struct tls_session *tls_accept(const struct tls *t);
// name: the host or address that the other side's certificate has to name. tls_receive() of no bytes begins.
struct tls_session *tls_connect(const struct tls *t, const char *name);
void tls_session_free(struct tls_session *s); // NULL is allowed

// Takes bytes from the network. What they say is appended to *plain, and to *wire what has to be sent in answer, also
// after a failure. Returns NULL, or why the session is over: a static text, "" when the other side has ended it.
const char *tls_receive(struct tls_session *s, const uint8_t *data, size_t len, struct buf *plain, struct buf *wire);
bool tls_established(const struct tls_session *s);
// Appends the encrypted form of *plain to *wire. false: the session is over.
bool tls_send(struct tls_session *s, const struct buf *plain, struct buf *wire);
// The subject of the other side's certificate as RFC 2253 writes it; NULL: it has shown none that is valid.
const char *tls_peer_subject(const struct tls_session *s, struct arena *a);
// Returns the name under which the client of an accepted session can verify this server. That is the name in its
// handshake (SNI), or else the IP address `address` if the certificate has it, or else NULL. The session owns the name.
const char *tls_server_name(const struct tls_session *s, const char *address);

#endif

// See tls.h.
#include "common/net/security/tls.h"

#include <limits.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/memory.h"
#include "common/base/text_file.h"

enum { RECORD_BYTES = 16 * 1024 };

struct contexts {
  SSL_CTX *incoming, *outgoing;
};

struct tls {
  enum tls_mode mode;
  const struct options *options;
  const char *password, *cluster_password;
  pthread_mutex_t *lock; // protects `current`; a session keeps the context that it began with
  struct contexts current;
  BIO_METHOD *buffers;
  struct tls_client_settings client;
};

struct tls_session {
  SSL *ssl;
  // These point to the caller's buffers during one call, so an idle session holds no buffer.
  const uint8_t *input;
  size_t input_len;
  struct buf *output;
};

// Returns the reason for OpenSSL's error. It also clears the thread's error queue, because the next call would
// otherwise report these errors as its own.
static const char *take_reason(void) {
  unsigned long code = ERR_peek_error();
  const char *text = ERR_SYSTEM_ERROR(code) ? strerror(ERR_GET_REASON(code)) : ERR_reason_error_string(code);
  ERR_clear_error();
  return text ? text : "TLS has failed";
}

// --- the BIO that connects OpenSSL to the caller's buffers ---

static int read_input(BIO *bio, char *to, size_t room, size_t *n) {
  struct tls_session *s = BIO_get_data(bio);
  BIO_clear_retry_flags(bio);
  *n = room < s->input_len ? room : s->input_len;
  if (!*n) {
    BIO_set_retry_read(bio);
    return 0;
  }
  memcpy(to, s->input, *n);
  s->input += *n;
  s->input_len -= *n;
  return 1;
}

static int write_output(BIO *bio, const char *data, size_t len, size_t *n) {
  buf_add(((struct tls_session *)BIO_get_data(bio))->output, data, len);
  *n = len;
  return 1;
}

static long control(BIO *bio, int what, long number, void *pointer) {
  return what == BIO_CTRL_FLUSH;
}

// --- settings ---

static const char own[] = "tlsCertificateKeyFile", own_password[] = "tlsCertificateKeyFilePassword";

static void free_contexts(const struct contexts *c) {
  SSL_CTX_free(c->incoming);
  SSL_CTX_free(c->outgoing);
}

static void free_tls(void *arg) {
  struct tls *t = arg;
  free_contexts(&t->current);
  BIO_meth_free(t->buffers);
}

[[nodiscard]] static bool unusable(const struct options *o, const char *option, struct error *err) {
  return error_set(err, ERR_BadValue, "--%s: cannot use %s: %s", option, options_string(o, option, ""), take_reason());
}

static void free_bio(void *bio) {
  BIO_free(bio);
}

// Returns the decoded text of an option's file, because OpenSSL itself cannot read one that was saved as UTF-16.
[[nodiscard]] static BIO *open_pem(struct arena *a, const struct options *o, const char *option, struct error *err) {
  struct error why;
  const char *text = text_file_read(a, options_string(o, option, ""), TEXT_PEM, &why);
  if (!text) return error_null(err, ERR_BadValue, "--%s needs a PEM file: %s", option, why.message);
  BIO *bio = BIO_new_mem_buf(text, -1);
  arena_on_free(a, free_bio, bio);
  return bio;
}

// OpenSSL reports the end of a file as a missing block, which is an error only if the file had no block at all.
static bool is_end_of_blocks(size_t n_blocks) {
  if (!n_blocks || ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) return false;
  ERR_clear_error();
  return true;
}

// The first certificate is the daemon's own, and the others are those of its intermediate authorities.
static bool use_chain(SSL_CTX *ctx, BIO *pem) {
  size_t n = 0;
  for (X509 *certificate; (certificate = PEM_read_bio_X509_AUX(pem, NULL, NULL, "")); n++) {
    bool used = n ? SSL_CTX_add1_chain_cert(ctx, certificate) : SSL_CTX_use_certificate(ctx, certificate);
    X509_free(certificate);
    if (!used) return false;
  }
  return is_end_of_blocks(n);
}

// Without a password, even an empty one, OpenSSL would ask for it at the terminal.
static bool use_key(SSL_CTX *ctx, BIO *pem, const char *password) {
  EVP_PKEY *key = PEM_read_bio_PrivateKey(pem, NULL, NULL, (void *)password);
  bool used = key && SSL_CTX_use_PrivateKey(ctx, key) == 1 && SSL_CTX_check_private_key(ctx) == 1;
  EVP_PKEY_free(key);
  return used;
}

[[nodiscard]] static bool load_identity(SSL_CTX *ctx, const struct tls *t, bool of_cluster, struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const struct options *o = t->options;
  const char *option = of_cluster ? "tlsClusterFile" : own,
             *password = of_cluster ? "tlsClusterPassword" : own_password;
  BIO *pem = open_pem(a, o, option, err);
  if (!pem) return false;
  if (!use_chain(ctx, pem) || BIO_reset(pem) != 1) return unusable(o, option, err);
  return use_key(ctx, pem, of_cluster ? t->cluster_password : t->password) ||
         error_set(err, ERR_BadValue,
                   "--%s: %s has to hold the certificate's private key, too, and --%s its password if it has one: %s",
                   option, options_string(o, option, ""), password, take_reason());
}

// A server sends the names of these authorities, so that a client with several certificates can choose one.
[[nodiscard]] static bool load_authorities(SSL_CTX *ctx, const struct options *o, struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  BIO *pem = open_pem(a, o, "tlsCAFile", err);
  if (!pem) return false;
  size_t n = 0;
  for (X509 *certificate; (certificate = PEM_read_bio_X509_AUX(pem, NULL, NULL, "")); n++) {
    bool added =
        X509_STORE_add_cert(SSL_CTX_get_cert_store(ctx), certificate) && SSL_CTX_add_client_CA(ctx, certificate);
    X509_free(certificate);
    if (!added) return unusable(o, "tlsCAFile", err);
  }
  return is_end_of_blocks(n) || unusable(o, "tlsCAFile", err);
}

// `is_optional` accepts a file without a list.
[[nodiscard]] static bool load_revocations(SSL_CTX *ctx, const struct options *o, const char *option, bool is_optional,
                                           struct error *err) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  BIO *pem = open_pem(a, o, option, err);
  if (!pem) return false;
  size_t n = 0;
  for (X509_CRL *list; (list = PEM_read_bio_X509_CRL(pem, NULL, NULL, "")); n++) {
    bool added = X509_STORE_add_crl(SSL_CTX_get_cert_store(ctx), list);
    X509_CRL_free(list);
    if (!added) return unusable(o, option, err);
  }
  return is_end_of_blocks(n + is_optional) || unusable(o, option, err);
}

[[nodiscard]] static bool load_trust(SSL_CTX *ctx, const struct options *o, struct error *err) {
  bool has_authorities = options_has(o, "tlsCAFile");
  if (has_authorities && !load_authorities(ctx, o, err)) return false;
  if (!has_authorities && !SSL_CTX_set_default_verify_paths(ctx)) return unusable(o, "tlsCAFile", err);
  if (!options_has(o, "tlsCRLFile")) return true;
  // OpenSSL also takes revocation lists from the file of the authorities.
  return (!has_authorities || load_revocations(ctx, o, "tlsCAFile", true, err)) &&
         load_revocations(ctx, o, "tlsCRLFile", false, err) &&
         X509_STORE_set_flags(SSL_CTX_get_cert_store(ctx), X509_V_FLAG_CRL_CHECK);
}

[[nodiscard]] static bool disable_protocols(SSL_CTX *ctx, const char *list, struct error *err) {
  static const uint64_t versions[] = {SSL_OP_NO_TLSv1, SSL_OP_NO_TLSv1_1, SSL_OP_NO_TLSv1_2, SSL_OP_NO_TLSv1_3};
  for (; *list; list += 6 + (list[6] == ',')) {
    if (strcspn(list, ",") != 6 || strncmp(list, "TLS1_", 5) != 0 || list[5] < '0' || list[5] > '3')
      return error_set(err, ERR_BadValue, "--tlsDisabledProtocols takes TLS1_0 to TLS1_3 with commas, not '%s'", list);
    SSL_CTX_set_options(ctx, versions[list[5] - '0']);
  }
  return true;
}

// Accepts a certificate without alternative names whose common name is the IP address that was connected to. OpenSSL
// compares the common name only with host names.
static int accept_address_as_name(int valid, X509_STORE_CTX *store) {
  if (valid || X509_STORE_CTX_get_error(store) != X509_V_ERR_IP_ADDRESS_MISMATCH) return valid;
  X509 *certificate = X509_STORE_CTX_get0_cert(store);
  char name[64], *address = X509_VERIFY_PARAM_get1_ip_asc(X509_STORE_CTX_get0_param(store));
  int len = X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name, sizeof name);
  bool same = address && len > 0 && (size_t)len == strlen(address) && !strcmp(name, address) &&
              X509_get_ext_by_NID(certificate, NID_subject_alt_name, -1) < 0;
  OPENSSL_free(address);
  if (same) X509_STORE_CTX_set_error(store, X509_V_OK);
  return same;
}

// Accepts any certificate. OpenSSL still records the result of the verification, which tls_peer_subject() checks.
static int accept_invalid(int valid, X509_STORE_CTX *store) {
  return 1;
}

[[nodiscard]] static bool configure(SSL_CTX *ctx, const struct options *o, int verify, struct error *err) {
  SSL_CTX_set_min_proto_version(ctx, TLS1_2_VERSION);
  SSL_CTX_set_options(ctx, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
  // without session resumption, every connection presents its certificate.
  SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(ctx, 0);
  SSL_CTX_set_mode(ctx, SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_verify(ctx, verify,
                     options_has(o, "tlsAllowInvalidCertificates") ? accept_invalid : accept_address_as_name);
  return load_trust(ctx, o, err) && disable_protocols(ctx, options_string(o, "tlsDisabledProtocols", ""), err);
}

static int client_verification(const struct options *o) {
  if (options_has(o, "tlsAllowConnectionsWithoutCertificates")) return SSL_VERIFY_PEER;
  return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
}

[[nodiscard]] static bool is_in_date(const SSL_CTX *ctx, struct error *err) {
  const X509 *c = SSL_CTX_get0_certificate(ctx);
  return (X509_cmp_current_time(X509_get0_notBefore(c)) < 0 && X509_cmp_current_time(X509_get0_notAfter(c)) > 0) ||
         error_set(err, ERR_BadValue, "the certificate has expired, or is not valid yet");
}

// The caller must free *c, even after a failure.
[[nodiscard]] static bool load_contexts(const struct tls *t, struct contexts *c, struct error *err) {
  const struct options *o = t->options;
  *c = (struct contexts){SSL_CTX_new(TLS_server_method()), SSL_CTX_new(TLS_client_method())};
  if (!c->incoming || !c->outgoing) return unusable(o, "tlsMode", err);
  if (!options_has(o, own)) return configure(c->outgoing, o, SSL_VERIFY_PEER, err); // a client without a certificate
  return configure(c->incoming, o, client_verification(o), err) && configure(c->outgoing, o, SSL_VERIFY_PEER, err) &&
         load_identity(c->incoming, t, false, err) &&
         load_identity(c->outgoing, t, options_has(o, "tlsClusterFile"), err) && is_in_date(c->incoming, err) &&
         is_in_date(c->outgoing, err);
}

const char *tls_option_path(struct arena *a, const struct options *o, const char *name) {
  char absolute[PATH_MAX];
  return options_has(o, name) && realpath(options_string(o, name, ""), absolute) ? arena_strdup(a, absolute) : NULL;
}

static struct tls_client_settings client_settings(struct arena *a, const struct options *o) {
  const char *certificate = options_has(o, "tlsClusterFile") ? "tlsClusterFile" : own;
  bool needs_certificate = !options_has(o, "tlsAllowConnectionsWithoutCertificates");
  return (struct tls_client_settings){.ca_file = tls_option_path(a, o, "tlsCAFile"),
                                      .certificate_file = needs_certificate ? tls_option_path(a, o, certificate) : NULL,
                                      .any_certificate = options_has(o, "tlsAllowInvalidCertificates"),
                                      .any_host_name = options_has(o, "tlsAllowInvalidHostnames")};
}

[[nodiscard]] static bool tls_new(struct arena *a, const struct options *o, enum tls_mode mode, struct tls **out,
                                  struct error *err) {
  struct tls *t = arena_zalloc(a, sizeof *t);
  t->mode = mode;
  t->options = o;
  t->password = options_string(o, own_password, "");
  t->cluster_password = options_string(o, "tlsClusterPassword", "");
  t->lock = arena_alloc(a, sizeof(pthread_mutex_t));
  (void)pthread_mutex_init(t->lock, NULL);
  t->buffers = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "buffers");
  t->client = client_settings(a, o);
  arena_on_free(a, free_tls, t);
  if (!t->buffers) return unusable(o, "tlsMode", err);
  BIO_meth_set_read_ex(t->buffers, read_input);
  BIO_meth_set_write_ex(t->buffers, write_output);
  BIO_meth_set_ctrl(t->buffers, control);
  *out = t;
  return load_contexts(t, &t->current, err);
}

bool tls_from_options(struct arena *a, const struct options *o, struct tls **out, struct error *err) {
  static const char *const modes[] = {"disabled", "allowTLS", "preferTLS", "requireTLS"};
  const char *given = options_string(o, "tlsMode", modes[0]);
  enum tls_mode mode = TLS_DISABLED;
  while (mode < TLS_REQUIRED && strcmp(modes[mode], given) != 0) mode++;
  if (strcmp(modes[mode], given) != 0)
    return error_set(err, ERR_BadValue, "--tlsMode is disabled, allowTLS, preferTLS or requireTLS, not '%s'", given);
  *out = NULL;
  if (mode == TLS_DISABLED) return true;
  if (!options_has(o, own))
    return error_set(err, ERR_BadValue, "--tlsMode %s needs --%s: a certificate and its key, as PEM", given, own);
  return tls_new(a, o, mode, out, err);
}

bool tls_for_client(struct arena *a, const struct options *o, struct tls **out, struct error *err) {
  return tls_new(a, o, TLS_REQUIRED, out, err);
}

bool tls_rotate(struct tls *t, struct error *err) {
  struct contexts other;
  bool ok = load_contexts(t, &other, err);
  if (ok) {
    (void)pthread_mutex_lock(t->lock);
    struct contexts old = t->current;
    t->current = other;
    other = old;
    (void)pthread_mutex_unlock(t->lock);
  }
  free_contexts(&other);
  return ok;
}

enum tls_mode tls_mode(const struct tls *t) {
  return t ? t->mode : TLS_DISABLED;
}

const struct tls_client_settings *tls_client_settings(const struct tls *t) {
  return &t->client;
}

// --- sessions ---

// Recognizes the type and version of a TLS record. Read as the length of a message, these bytes would exceed 64 KB, and
// no first message is that large.
bool tls_begins(const uint8_t *data, size_t len) {
  return data[0] == SSL3_RT_HANDSHAKE && (len < 3 || (data[1] == TLS1_VERSION_MAJOR && data[2] != 0));
}

static struct tls_session *session_new(const struct tls *t, bool incoming) {
  struct tls_session *s = object_new(sizeof *s);
  BIO *bio = BIO_new(t->buffers);
  (void)pthread_mutex_lock(t->lock);
  s->ssl = SSL_new(incoming ? t->current.incoming : t->current.outgoing);
  (void)pthread_mutex_unlock(t->lock);
  if (!bio || !s->ssl) memory_exhausted(0);
  BIO_set_data(bio, s);
  BIO_set_init(bio, 1);
  SSL_set_bio(s->ssl, bio, bio);
  return s;
}

struct tls_session *tls_accept(const struct tls *t) {
  struct tls_session *s = session_new(t, true);
  SSL_set_accept_state(s->ssl);
  return s;
}

struct tls_session *tls_connect(const struct tls *t, const char *name) {
  struct tls_session *s = session_new(t, false);
  ASN1_OCTET_STRING *address = a2i_IPADDRESS(name);
  if (!address) SSL_set_tlsext_host_name(s->ssl, name);
  ASN1_OCTET_STRING_free(address);
  if (!t->client.any_host_name && !SSL_set1_host(s->ssl, name)) memory_exhausted(0);
  SSL_set_connect_state(s->ssl);
  return s;
}

void tls_session_free(struct tls_session *s) {
  if (!s) return;
  SSL_free(s->ssl);
  free(s);
}

const char *tls_receive(struct tls_session *s, const uint8_t *data, size_t len, struct buf *plain, struct buf *wire) {
  s->input = data;
  s->input_len = len;
  s->output = wire;
  ERR_clear_error();
  for (size_t n; SSL_read_ex(s->ssl, buf_reserve(plain, RECORD_BYTES), RECORD_BYTES, &n);) plain->len += n;
  s->input_len = 0;
  int state = SSL_get_error(s->ssl, 0);
  if (state == SSL_ERROR_WANT_READ) return NULL;
  if (state == SSL_ERROR_ZERO_RETURN) return "";
  bool certificate = ERR_GET_REASON(ERR_peek_last_error()) == SSL_R_CERTIFICATE_VERIFY_FAILED;
  const char *reason = take_reason();
  return certificate ? X509_verify_cert_error_string(SSL_get_verify_result(s->ssl)) : reason;
}

bool tls_established(const struct tls_session *s) {
  return SSL_is_init_finished(s->ssl);
}

bool tls_send(struct tls_session *s, const struct buf *plain, struct buf *wire) {
  size_t n;
  (void)buf_reserve(wire, plain->len + (plain->len / RECORD_BYTES + 1) * SSL3_RT_SEND_MAX_ENCRYPTED_OVERHEAD);
  s->output = wire;
  return SSL_write_ex(s->ssl, plain->data, plain->len, &n);
}

const char *tls_peer_subject(const struct tls_session *s, struct arena *a) {
  const X509 *certificate = SSL_get0_peer_certificate(s->ssl);
  if (!certificate || SSL_get_verify_result(s->ssl) != X509_V_OK) return NULL;
  BIO *text = BIO_new(BIO_s_mem());
  unsigned long form = XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB; // UTF-8 stays as it is
  char *data = NULL;
  bool printed = text && X509_NAME_print_ex(text, X509_get_subject_name(certificate), 0, form) > 0;
  long len = printed ? BIO_get_mem_data(text, &data) : 0;
  const char *subject = len > 0 ? arena_strndup(a, data, (size_t)len) : NULL;
  BIO_free(text);
  return subject;
}

const char *tls_server_name(const struct tls_session *s, const char *address) {
  const char *requested = SSL_get_servername(s->ssl, TLSEXT_NAMETYPE_host_name);
  if (requested) return requested;
  return X509_check_ip_asc(SSL_get_certificate(s->ssl), address, 0) == 1 ? address : NULL;
}

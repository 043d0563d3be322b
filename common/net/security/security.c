// See security.h.
#include "common/net/security/security.h"

#include <ctype.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/text_file.h"
#include "common/net/loop/loop_internal.h"

enum { SHORTEST_KEY = 6, LONGEST_KEY = 1024 };

const struct option security_options[] = {
    {"auth", 0, OPTION_FLAG, NULL, NULL, "Require clients to authenticate."},
    {"security.authorization", 0, OPTION_STRING, "security.authorization", "enabled", "If enabled, the same as --auth.",
     .unlisted = true},
    {"keyFile", 0, OPTION_STRING, "security.keyFile", "FILE",
     "Secret with which the daemons authenticate. Implies --auth."},
    {"clusterAuthMode", 0, OPTION_STRING, "security.clusterAuthMode", "keyFile", "Accepts only keyFile.",
     .unlisted = true},
    {"tlsMode", 0, OPTION_STRING, "net.tls.mode", "MODE", "One of disabled, allowTLS, preferTLS and requireTLS."},
    {"tlsCertificateKeyFile", 0, OPTION_STRING, "net.tls.certificateKeyFile", "FILE",
     "PEM file with the certificate and its private key."},
    {"tlsCertificateKeyFilePassword", 0, OPTION_STRING, "net.tls.certificateKeyFilePassword", "TEXT",
     "Password of that private key."},
    {"tlsClusterFile", 0, OPTION_STRING, "net.tls.clusterFile", "FILE",
     "Certificate and key for connections to other daemons."},
    {"tlsClusterPassword", 0, OPTION_STRING, "net.tls.clusterPassword", "TEXT", "Password of that private key."},
    {"tlsCAFile", 0, OPTION_STRING, "net.tls.CAFile", "FILE", "Certificate authorities that are trusted."},
    {"tlsCRLFile", 0, OPTION_STRING, "net.tls.CRLFile", "FILE", "Certificate revocation list."},
    {"tlsDisabledProtocols", 0, OPTION_STRING, "net.tls.disabledProtocols", "LIST",
     "Protocols to disable: TLS1_2 or TLS1_3."},
    {"tlsAllowConnectionsWithoutCertificates", 0, OPTION_FLAG, "net.tls.allowConnectionsWithoutCertificates", NULL,
     "Accept clients that present no certificate."},
    {"tlsAllowInvalidCertificates", 0, OPTION_FLAG, "net.tls.allowInvalidCertificates", NULL,
     "Accept invalid certificates, except for X.509 authentication."},
    {"tlsAllowInvalidHostnames", 0, OPTION_FLAG, "net.tls.allowInvalidHostnames", NULL,
     "Do not verify the host names of other daemons."},
    {0},
};

// --- the key file ---

// All daemons use the same salt, so that each derives its keys once and a new connection costs a few hashes.
[[nodiscard]] static bool add_key(struct security *s, struct buf *text, struct error *err) {
  static const char salt[] = "shardlet: the cluster's key.";
  if (text->len < SHORTEST_KEY || text->len > LONGEST_KEY)
    return error_set(err, ERR_BadValue, "a key has %d to %d characters, not %zu", SHORTEST_KEY, LONGEST_KEY, text->len);
  if (s->n_keys == CLUSTER_KEYS) return error_set(err, ERR_BadValue, "it has more than %d keys", CLUSTER_KEYS);
  struct scram_keys *k = &s->keys[s->n_keys++];
  scram_keys_init(k, SCRAM_SHA_256);
  k->salt_len = sizeof salt - 1;
  memcpy(k->salt, salt, k->salt_len);
  scram_derive(k, buf_str(text));
  buf_clear(text);
  return true;
}

// Reads one key, or a YAML list of keys. White space and comments are skipped.
[[nodiscard]] static bool read_keys(const char *at, struct security *s, struct error *err) {
  struct buf text __attribute__((cleanup(buf_cleanup))) = {0};
  bool line_begins = true;
  for (int c; (c = (unsigned char)*at++); line_begins = c == '\n' || (line_begins && (isspace(c) || c == '-'))) {
    if (c == '#') {
      at += strcspn(at, "\n");
    } else if (isalnum(c) || c == '+' || c == '/' || c == '=') {
      buf_add_byte(&text, (uint8_t)c);
    } else if (c == '-' && line_begins) {
      if (text.len && !add_key(s, &text, err)) return false;
    } else if (!isspace(c) && c != '"' && c != '\'') {
      return error_set(err, ERR_BadValue, "a key is made of the characters of base64: openssl rand -base64 756");
    }
  }
  return add_key(s, &text, err);
}

[[nodiscard]] static bool load_key_file(struct arena *a, const char *path, struct security *s, struct error *err) {
  struct error why;
  struct stat about;
  const char *text = text_file_read(a, path, TEXT_SETTINGS, &why);
  if (!text) return error_set(err, ERR_BadValue, "--keyFile: %s", why.message);
  bool ok = stat(path, &about) != 0 || about.st_mode & (S_IRWXG | S_IRWXO)
                ? error_set(&why, ERR_BadValue, "its permissions are too open: chmod 600 it")
                : read_keys(text, s, &why);
  return ok || error_set(err, ERR_BadValue, "--keyFile: cannot use %s: %s", path, why.message);
}

// --- options ---

[[nodiscard]] static bool read_access_control(struct arena *a, const struct options *o, struct security *s,
                                              struct error *err) {
  const char *setting = options_string(o, "security.authorization", "disabled");
  const char *key_file = options_string(o, "keyFile", NULL), *mode = options_string(o, "clusterAuthMode", NULL);
  bool enabled = !strcmp(setting, "enabled");
  if (!enabled && strcmp(setting, "disabled") != 0)
    return error_set(err, ERR_BadValue, "security.authorization is enabled or disabled, not '%s'", setting);
  if (mode && (strcmp(mode, "keyFile") != 0 || !key_file))
    return error_set(err, ERR_BadValue, "--clusterAuthMode %s: daemons authenticate each other only with --keyFile",
                     mode);
  s->access_control = enabled || key_file || options_has(o, "auth");
  if (s->access_control && options_has(o, "noauth"))
    return error_set(err, ERR_BadValue, "--noauth does not go with --auth or --keyFile");
  if (key_file) return load_key_file(a, key_file, s, err);
  if (!s->access_control || (!*options_string(o, "replSet", "") && !options_has(o, "configdb"))) return true;
  return error_set(err, ERR_BadValue, "--auth needs --keyFile in a replica set or a cluster: daemons log in with it");
}

const struct security *security_from_options(struct arena *a, const struct options *o, struct error *err) {
  struct security *s = arena_zalloc(a, sizeof *s);
  if (!read_access_control(a, o, s, err) || !tls_from_options(a, o, &s->tls, err)) return NULL;
  s->key_file = tls_option_path(a, o, "keyFile");
  for (const struct option *x = security_options; x->name && !s->tls; x++) {
    if (strncmp(x->name, "tls", 3) != 0 || !strcmp(x->name, "tlsMode") || !options_has(o, x->name)) continue;
    return error_null(err, ERR_BadValue, "--%s needs TLS: add --tlsMode requireTLS", x->name);
  }
  return s;
}

void loop_secure(struct loop *l, const struct security *s) {
  l->security = s;
}

const struct security *loop_security(const struct loop *l) {
  static const struct security none;
  return l->security ? l->security : &none;
}

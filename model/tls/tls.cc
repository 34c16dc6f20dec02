#include "model/tls/tls.h"

#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <mutex>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/check.h"
#include "common/base/detached.h"
#include "model/tls/key_codec.h"
#include "model/tls/key_pair.h"
#include "common/net/openssl_exit.h"
#include "model/tls/pem.h"
#include "model/tls/proxy.h"
#include "model/tls/voucher.h"
#include "model/tunnel/stream.h"

namespace xce::net {
namespace {

using absl::InvalidArgumentError;
using absl::StrCat;

constexpr size_t kMaxName = 255;
// OpenSSL answers every KeyUpdate request, even if the other side never reads the answers.
constexpr size_t kMaxUnsentAnswerBytes = 16 * 1024;
// How long a new connection waits for the files: more than a disk takes.
constexpr std::chrono::milliseconds kLookTime(100);
constexpr std::chrono::milliseconds kVouchTime(3000);  // the old certificate may be invalid
constexpr char kRolePrefix[] = "xce:role/";
constexpr char kIdsPrefix[] = "xce:ids/";
constexpr Role kRoles[] = {Role::kUser, Role::kWorker, Role::kScheduler, Role::kApiserver,
                           Role::kController};

SSL_CTX* ctx_of(void* p) { return static_cast<SSL_CTX*>(p); }
SSL* ssl_of(void* p) { return static_cast<SSL*>(p); }
BIO* bio_of(void* p) { return static_cast<BIO*>(p); }

bool starts_with(const std::string& text, const char* prefix) {
  return text.compare(0, std::strlen(prefix), prefix) == 0;
}

// The cause in this thread's queue of OpenSSL errors, which it empties: a failed system call, or
// else the newest reason.
std::string openssl_reason() {
  const char* reason = "?";
  while (const unsigned long code = ERR_get_error()) {
    if (ERR_SYSTEM_ERROR(code)) {
      ERR_clear_error();
      return std::strerror(ERR_GET_REASON(code));
    }
    if (const char* const text = ERR_reason_error_string(code)) reason = text;
  }
  return reason;
}

// The same for a file of certificates. OpenSSL reads a directory as an empty file.
std::string certificates_reason(const std::string& path) {
  const bool has_none = ERR_GET_LIB(ERR_peek_error()) == ERR_LIB_PEM &&
                        ERR_GET_REASON(ERR_peek_error()) == PEM_R_NO_START_LINE;
  const std::string reason = openssl_reason();
  struct stat st;
  if (stat(path.c_str(), &st) == 0 && S_ISDIR(st.st_mode)) return std::strerror(EISDIR);
  return has_none ? "no certificate in PEM format found" : reason;
}

// Appends the certificates of a stack, which keeps owning them.
std::vector<X509*> with_stack(std::vector<X509*> chain, const STACK_OF(X509) * stack) {
  for (int i = 0; i < sk_X509_num(stack); ++i) chain.push_back(sk_X509_value(stack, i));
  return chain;
}

std::string tunnel_folder_of(const TlsFiles& files) {
  return starts_with(files.cert, tunnel::kPrefix) ? files.cert.substr(sizeof tunnel::kPrefix - 1)
                                                  : "";
}

bool is_vouched(const TlsFiles& files) {
  return starts_with(files.cert, kVouchers) || starts_with(files.cert, tunnel::kPrefix);
}

absl::StatusOr<Vouched> get_vouched(const TlsFiles& files, const std::string& open_key) {
  const std::string folder = tunnel_folder_of(files);
  if (folder.empty()) return ask_vouchers(files.cert.substr(sizeof kVouchers - 1), open_key);
  const absl::StatusOr<std::string> chain = tunnel::certify(folder, open_key);
  if (!chain.ok()) return chain.status();
  return Vouched{*chain, /*local=*/true};  // HTTPS protects it
}

// What a revocation list names a certificate by.
std::string number_of(const X509_NAME* issuer, const ASN1_INTEGER* serial) {
  char* name = X509_NAME_oneline(issuer, nullptr, 0);
  std::string out = StrCat(name, " ", digits_of(serial));
  OPENSSL_free(name);
  return out;
}

// A shared key goes with one hash, and so with one cipher.
constexpr char kKeyCipher[] = "TLS_AES_128_GCM_SHA256";
constexpr unsigned char kKeyCipherNumber[] = {0x13, 0x01};
constexpr char kKeyName[] = "xce";

SSL_SESSION* session_of_key(SSL* ssl) {
  const auto& key = *static_cast<const std::string*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl)));
  SSL_SESSION* session = SSL_SESSION_new();
  if (session == nullptr) return nullptr;
  SSL_SESSION_set1_master_key(session, reinterpret_cast<const unsigned char*>(key.data()),
                              key.size());
  SSL_SESSION_set_cipher(session, SSL_CIPHER_find(ssl, kKeyCipherNumber));
  SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION);
  SSL_SESSION_set1_id_context(session, reinterpret_cast<const unsigned char*>(kKeyName),
                              sizeof kKeyName - 1);
  return session;
}

int64_t steady_s() {
  using std::chrono::duration_cast, std::chrono::seconds, std::chrono::steady_clock;
  return duration_cast<seconds>(steady_clock::now().time_since_epoch()).count();
}

std::string words_of(long verified, int64_t time_s) {
  std::string words = X509_verify_cert_error_string(verified);
  if (verified != X509_V_ERR_CERT_HAS_EXPIRED && verified != X509_V_ERR_CERT_NOT_YET_VALID)
    return words;
  std::tm utc{};
  const std::time_t seconds = time_s;
  char now[64] = "?";
  if (gmtime_r(&seconds, &utc) != nullptr) std::strftime(now, sizeof now, "%Y-%m-%d %H:%M", &utc);
  return StrCat(words, " according to this machine's clock, which shows ", now, " UTC");
}

std::string crl_path(const TlsFiles& files) {
  if (!files.crl.empty()) return files.crl;
  const size_t slash = files.ca.rfind('/');
  return slash == std::string::npos ? "ca.crl" : files.ca.substr(0, slash) + "/ca.crl";
}

absl::Status check_key_file(const std::string& path) {
  struct stat st;
  if (stat(path.c_str(), &st) != 0)
    return InvalidArgumentError(StrCat("key file ", path, ": ", std::strerror(errno)));
  if (faccessat(AT_FDCWD, path.c_str(), R_OK, AT_EACCESS) != 0)
    return InvalidArgumentError(StrCat("key file ", path, " belongs to user ", st.st_uid,
                                       " and cannot be read by this program, which runs as user ",
                                       geteuid(), "; run chown ", geteuid(), " ", path));
  if ((st.st_mode & S_IRWXO) == 0) return absl::OkStatus();
  return InvalidArgumentError(
      StrCat("key file ", path, " is accessible to all users; run chmod 600 ", path));
}

// Loads the key file's first key or, during a renewal, the one that matches the certificate.
absl::Status use_key(SSL_CTX* ctx, const TlsFiles& files) {
  if (const Key key = read_pkcs8_key_of(SSL_CTX_get0_certificate(ctx), files.key);
      key != nullptr && SSL_CTX_use_PrivateKey(ctx, key.get()) == 1)
    return absl::OkStatus();
  std::string complaint;
  if (SSL_CTX_use_PrivateKey_file(ctx, files.key.c_str(), SSL_FILETYPE_PEM) != 1)
    complaint =
        StrCat("key file ", files.key, " for the certificate ", files.cert, ": ", openssl_reason());
  else if (SSL_CTX_check_private_key(ctx) != 1)
    complaint = StrCat("the key ", files.key, " does not match the certificate ", files.cert);
  else
    return absl::OkStatus();
  const absl::StatusOr<PemPair> pair = read_key_pair({files.cert, files.key});
  if (pair.ok() && SSL_CTX_use_certificate(ctx, parse_certificate(pair->certificate).get()) == 1 &&
      SSL_CTX_use_PrivateKey(ctx, parse_private_key(pair->key).get()) == 1)
    return absl::OkStatus();
  return InvalidArgumentError(complaint);
}

// What stat tells of the files; changes when one of them is replaced or written.
std::string state_of(const TlsFiles& files) {
  std::string out;
  // Each login has a new socket, and needs a certificate for its own token.
  const std::string login = tunnel_folder_of(files);
  const std::string cert = login.empty() ? files.cert : login + "/socket";
  for (const std::string& path : {files.ca, cert, files.key, crl_path(files)}) {
    struct stat st;
    if (stat(path.c_str(), &st) != 0)
      absl::StrAppend(&out, "error ", errno, ";");
    else
      absl::StrAppend(&out, st.st_ino, " ", st.st_size, " ", st.st_mode, " ", st.st_mtim.tv_sec,
                      ".", st.st_mtim.tv_nsec, ";");
  }
  return out;
}

}  // namespace

std::string to_string(const CertIdentity& identity) {
  return StrCat(name_of(identity.role), " ", identity.name);
}

bool valid_cert_name(std::string_view name) {
  if (name.empty() || name.size() > kMaxName) return false;
  return std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           (c != '\0' && std::strchr("._-@+", c) != nullptr);
  });
}

absl::StatusOr<CertIdentity> parse_cert_uris(const std::vector<std::string>& uris) {
  CertIdentity out;
  for (const std::string& uri : uris) {
    if (starts_with(uri, kRolePrefix)) {
      if (out.role != Role::kNone)
        return InvalidArgumentError("the certificate contains more than one role (xce:role URI)");
      const std::vector<std::string> parts =
          absl::StrSplit(uri.substr(std::strlen(kRolePrefix)), '/');
      for (const Role role : kRoles)
        if (parts.size() == 2 && parts[0] == name_of(role)) out.role = role;
      if (out.role == Role::kNone || !valid_cert_name(parts[1]))
        return InvalidArgumentError(
            "the certificate has an invalid role URI; expected xce:role/ROLE/NAME");
      out.name = parts[1];
    } else if (starts_with(uri, kIdsPrefix)) {
      const std::vector<std::string> parts =
          absl::StrSplit(uri.substr(std::strlen(kIdsPrefix)), '/');
      if (out.has_ids || parts.size() != 2 || !absl::SimpleAtoi(parts[0], &out.uid) ||
          !absl::SimpleAtoi(parts[1], &out.gid))
        return InvalidArgumentError(
            "the certificate has an invalid user ID URI; expected xce:ids/UID/GID");
      out.has_ids = true;
    } else if (starts_with(uri, "xce:")) {
      return InvalidArgumentError(
          "the certificate contains an 'xce:' URI that this version does not support");
    }
  }
  if (out.role == Role::kNone)
    return InvalidArgumentError(
        "the certificate contains no role (xce:role/ROLE/NAME); issue one with xce pki");
  return out;
}

std::vector<std::string> cert_uris(const CertIdentity& identity) {
  std::vector<std::string> out = {StrCat(kRolePrefix, name_of(identity.role), "/", identity.name)};
  if (identity.has_ids) out.push_back(StrCat(kIdsPrefix, identity.uid, "/", identity.gid));
  return out;
}

bool looks_like_tls(std::string_view first_bytes) {
  return first_bytes.size() >= 2 && first_bytes[0] == 0x16 && first_bytes[1] == 0x03;
}

// ---- context ------------------------------------------------------------------------------------

TlsContext::TlsContext() {
  disable_openssl_cleanup();
  ERR_clear_error();
  SSL_CTX* ctx = SSL_CTX_new(TLS_method());
  if (ctx == nullptr) abort_because("no memory for a TLS context");
  ctx_ = ctx;
  SSL_CTX_set_min_proto_version(ctx, TLS1_3_VERSION);
  SSL_CTX_set_num_tickets(ctx, 0);
  SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
  // Both sides have the authority's certificate: to check and send it costs a third of a handshake.
  SSL_CTX_set_mode(ctx, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
}

// OpenSSL takes a shared key as a session that was never held. Without one it would go on with
// certificates: neither side has any, nor trusts any.
std::shared_ptr<const TlsContext> TlsContext::of_key(std::string_view key) {
  std::shared_ptr<TlsContext> out(new TlsContext);
  SSL_CTX* ctx = ctx_of(out->ctx_);
  out->key_ = std::string(key);
  SSL_CTX_set_app_data(ctx, &out->key_);
  SSL_CTX_set_ciphersuites(ctx, kKeyCipher);
  SSL_CTX_set_session_id_context(ctx, reinterpret_cast<const unsigned char*>(kKeyName),
                                 sizeof kKeyName - 1);
  SSL_CTX_set_psk_find_session_callback(
      ctx, [](SSL* ssl, const unsigned char*, size_t, SSL_SESSION** session) {
        *session = session_of_key(ssl);
        return 1;
      });
  SSL_CTX_set_psk_use_session_callback(ctx, [](SSL* ssl, const EVP_MD*, const unsigned char** name,
                                               size_t* name_size, SSL_SESSION** session) {
    *session = session_of_key(ssl);
    *name = reinterpret_cast<const unsigned char*>(kKeyName);
    *name_size = sizeof kKeyName - 1;
    return 1;
  });
  return out;
}

absl::StatusOr<std::shared_ptr<const TlsContext>> TlsContext::load(const TlsFiles& files) {
  std::shared_ptr<TlsContext> out(new TlsContext);
  SSL_CTX* ctx = ctx_of(out->ctx_);
  // A daemon cannot be asked for a password: an encrypted key is an error.
  SSL_CTX_set_default_passwd_cb(ctx, [](char*, int, int, void*) { return -1; });
  if (SSL_CTX_load_verify_file(ctx, files.ca.c_str()) != 1)
    return InvalidArgumentError(StrCat("CA file ", files.ca, ": ", certificates_reason(files.ca)));
  const absl::Status own = is_vouched(files) ? out->load_vouched(files) : out->load_own(files);
  if (!own.ok()) return own;
  const std::string crl = crl_path(files);
  if (!files.crl.empty() || access(crl.c_str(), F_OK) == 0)
    if (const absl::Status status = out->load_crl(crl); !status.ok()) return status;
  return std::shared_ptr<const TlsContext>(std::move(out));
}

absl::Status TlsContext::load_own(const TlsFiles& files) {
  SSL_CTX* ctx = ctx_of(ctx_);
  if (SSL_CTX_use_certificate_chain_file(ctx, files.cert.c_str()) != 1)
    return InvalidArgumentError(
        StrCat("certificate file ", files.cert, ": ", certificates_reason(files.cert)));
  if (absl::Status status = check_key_file(files.key); !status.ok()) return status;
  if (absl::Status status = use_key(ctx, files); !status.ok()) return status;
  STACK_OF(X509)* signers = nullptr;
  SSL_CTX_get0_chain_certs(ctx, &signers);
  auto own = identity_of(with_stack({SSL_CTX_get0_certificate(ctx)}, signers));
  if (!own.ok())
    return InvalidArgumentError(
        StrCat("certificate file ", files.cert, ": ", own.status().message()));
  own_ = *std::move(own);
  return absl::OkStatus();
}

absl::Status TlsContext::load_vouched(const TlsFiles& files) {
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(EVP_EC_gen("P-256"), EVP_PKEY_free);
  const std::string open_key = key == nullptr ? "" : public_pem_of_p256(key.get());
  if (open_key.empty()) return absl::InternalError("cannot make a key: " + openssl_reason());
  const absl::StatusOr<Vouched> vouched = get_vouched(files, open_key);
  if (!vouched.ok()) return vouched.status();
  const Chain chain = parse_chain(vouched->chain);
  SSL_CTX* ctx = ctx_of(ctx_);
  bool is_usable = chain.size() > 1 && SSL_CTX_use_certificate(ctx, chain[0].get()) == 1;
  for (size_t i = 1; is_usable && i < chain.size(); ++i)
    is_usable = SSL_CTX_add1_chain_cert(ctx, chain[i].get()) == 1;
  if (!is_usable || SSL_CTX_use_PrivateKey(ctx, key.get()) != 1)
    return InvalidArgumentError("the certificate from the authentication service cannot be used: " +
                                openssl_reason());
  auto own = identity_of(chain);
  // Or somebody on the network could have us submit our secrets under his name.
  if (!own.ok() || (!vouched->local && own->uid != geteuid()))
    return InvalidArgumentError(
        "the certificate from the authentication service is not for this user");
  own_ = *std::move(own);
  return absl::OkStatus();
}

// Its own dates are not looked at: a list that is old is better than a cluster that stands still.
absl::Status TlsContext::load_crl(const std::string& path) {
  BIO* file = BIO_new_file(path.c_str(), "r");
  STACK_OF(X509)* trusted = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(ctx_of(ctx_)));
  bool all_signed = true;
  while (X509_CRL* crl = file ? PEM_read_bio_X509_CRL(file, nullptr, nullptr, nullptr) : nullptr) {
    has_crl_ = true;
    bool is_signed = false;
    for (int i = 0; i < sk_X509_num(trusted); ++i)
      is_signed =
          is_signed || X509_CRL_verify(crl, X509_get0_pubkey(sk_X509_value(trusted, i))) == 1;
    all_signed = all_signed && is_signed;
    STACK_OF(X509_REVOKED)* entries = X509_CRL_get_REVOKED(crl);
    for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i)
      revoked_.insert(number_of(X509_CRL_get_issuer(crl),
                                X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(entries, i))));
    X509_CRL_free(crl);
  }
  sk_X509_pop_free(trusted, X509_free);
  BIO_free(file);
  ERR_clear_error();
  if (!has_crl_)
    return InvalidArgumentError(
        StrCat("revocation list ", path, " cannot be read: it must be a PEM file"));
  if (!all_signed)
    return InvalidArgumentError(
        StrCat("revocation list ", path, " is not signed by the trusted certificate authority"));
  return absl::OkStatus();
}

TlsContext::~TlsContext() { SSL_CTX_free(ctx_of(ctx_)); }

// What the thread that reads the files has in common with the others.
struct TlsCredentials::Shared {
  TlsFiles files;
  CertIdentity own;
  std::chrono::milliseconds look_every{0};

  std::mutex mutex;  // guards all below
  std::condition_variable looked;
  bool looking = false;
  std::chrono::steady_clock::time_point next_look;
  std::string state, complaint;
  std::shared_ptr<const TlsContext> context;
  int64_t loaded_s = std::time(nullptr);

  bool vouch_anew() const {
    const int life_s = tunnel_folder_of(files).empty() ? kVouchedLifeS : tunnel::kCertificateLifeS;
    return is_vouched(files) && std::time(nullptr) - loaded_s > life_s / 2;
  }
  void look();
  absl::StatusOr<std::shared_ptr<const TlsContext>> load_anew(bool had_crl) const;
};

absl::StatusOr<std::shared_ptr<const TlsContext>> TlsCredentials::Shared::load_anew(
    bool had_crl) const {
  auto fresh = TlsContext::load(files);
  if (!fresh.ok()) return fresh;
  if (to_string((*fresh)->own()) != to_string(own))
    return InvalidArgumentError(
        StrCat("certificate file ", files.cert,
               " was replaced by a certificate with a different role or name: ",
               to_string((*fresh)->own())));
  if (had_crl && !(*fresh)->has_crl())
    return InvalidArgumentError(
        StrCat("revocation list ", crl_path(files), " no longer exists; restore the file"));
  return fresh;
}

void TlsCredentials::Shared::look() {
  const std::string now = state_of(files);
  std::unique_lock<std::mutex> lock(mutex);
  if (now != state || vouch_anew()) {
    const bool had_crl = context->has_crl();
    lock.unlock();
    auto fresh = load_anew(had_crl);
    lock.lock();
    if (fresh.ok() || tunnel_folder_of(files).empty()) state = now;  // an API server may come back
    if (fresh.ok()) {
      (*fresh)->ahead_s_ = context->ahead_s_.load();
      context = *std::move(fresh);
      loaded_s = std::time(nullptr);
    } else {
      complaint = StrCat("still using the previous TLS files because the new ones cannot be used: ",
                         fresh.status().message());
    }
  }
  looking = false;
  looked.notify_all();
}

absl::StatusOr<std::shared_ptr<TlsCredentials>> TlsCredentials::load(
    const TlsFiles& files, std::chrono::milliseconds look_every) {
  if (!files.all())
    return InvalidArgumentError(
        "TLS needs three files: set all of --tls-ca, --tls-cert and --tls-key, or none of them");
  const auto shared = std::make_shared<Shared>();
  shared->files = files;
  shared->look_every = look_every;
  shared->next_look = std::chrono::steady_clock::now() + look_every;
  shared->state = state_of(files);
  auto context = TlsContext::load(files);
  if (!context.ok()) return context.status();
  shared->context = *std::move(context);
  shared->own = shared->context->own();
  return std::shared_ptr<TlsCredentials>(new TlsCredentials(shared));
}

const CertIdentity& TlsCredentials::own() const { return shared_->own; }

std::string TlsCredentials::tunnel_folder() const { return tunnel_folder_of(shared_->files); }

std::shared_ptr<const TlsContext> TlsCredentials::current(std::string* complaint) {
  std::unique_lock<std::mutex> lock(shared_->mutex);
  const auto now = std::chrono::steady_clock::now();
  if (!shared_->looking && now >= shared_->next_look) {
    shared_->next_look = now + shared_->look_every;
    shared_->looking = run_detached([shared = shared_] { shared->look(); });
    shared_->looked.wait_for(lock, is_vouched(shared_->files) ? kVouchTime : kLookTime,
                             [&] { return !shared_->looking; });
  }
  if (!shared_->complaint.empty()) *complaint = std::exchange(shared_->complaint, "");
  return shared_->context;
}

bool TlsCredentials::is_newest(const TlsContext& context) const {
  const std::lock_guard<std::mutex> lock(shared_->mutex);
  return !shared_->looking && shared_->context.get() == &context;
}

void TlsCredentials::set_time_s(int64_t time_s) {
  const std::lock_guard<std::mutex> lock(shared_->mutex);
  shared_->context->ahead_s_ = time_s - steady_s();
}

int64_t TlsContext::time_s() const {
  const int64_t ahead_s = ahead_s_;
  return ahead_s == 0 ? std::time(nullptr) : ahead_s + steady_s();
}

// ---- session ------------------------------------------------------------------------------------

TlsSession::TlsSession(std::shared_ptr<const TlsContext> context, Side side)
    : context_(std::move(context)), side_(side) {
  ERR_clear_error();
  SSL* ssl = SSL_new(ctx_of(context_->ctx_));
  BIO* in = BIO_new(BIO_s_mem());
  BIO* out = BIO_new(BIO_s_mem());
  if (ssl == nullptr || in == nullptr || out == nullptr)
    abort_because("no memory for a TLS session");
  ssl_ = ssl;
  in_ = in;
  out_ = out;
  SSL_set_bio(ssl, in, out);
  X509_VERIFY_PARAM_set_time(SSL_get0_param(ssl), context_->time_s());
  SSL_set_app_data(ssl, this);
  SSL_set_verify(ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                 [](int ok, X509_STORE_CTX* store) { return on_verify(ok, store); });
  if (side == Side::kServer) {
    X509_VERIFY_PARAM_set_flags(SSL_get0_param(ssl), X509_V_FLAG_ALLOW_PROXY_CERTS);
    SSL_set_accept_state(ssl);
  } else {
    SSL_set_connect_state(ssl);
    SSL_do_handshake(ssl);  // makes the first message
  }
}

TlsSession::~TlsSession() { SSL_free(ssl_of(ssl_)); }

// After OpenSSL's own checks (chain, dates, purpose): the role. Says no with an alert, so that the
// other side learns why.
int TlsSession::on_verify(int ok, void* opaque) {
  auto* store = static_cast<X509_STORE_CTX*>(opaque);
  auto* ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto* self = static_cast<TlsSession*>(SSL_get_app_data(ssl));
  if (ok != 1) return ok;
  const X509* shown = X509_STORE_CTX_get_current_cert(store);
  self->shown_.push_back(number_of(X509_get_issuer_name(shown), X509_get0_serialNumber(shown)));
  if (self->context_->revoked_.count(self->shown_.back()) != 0) {
    self->why_ = "it was revoked";
    X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_REVOKED);
    return 0;
  }
  const int64_t ends_s = seconds_of(X509_get0_notAfter(shown));
  self->ends_s_ = self->ends_s_ == 0 ? ends_s : std::min(self->ends_s_, ends_s);
  if (X509_STORE_CTX_get_error_depth(store) != 0) return ok;
  auto identity = identity_of(with_stack({}, X509_STORE_CTX_get0_chain(store)));
  if (!identity.ok())
    self->why_ = std::string(identity.status().message());
  else if (self->side_ == Side::kClient && identity->role != Role::kController)
    self->why_ =
        StrCat("the certificate belongs to ", to_string(*identity), ", not to a controller");
  else
    self->peer_ = *std::move(identity);
  if (self->why_.empty()) return 1;
  X509_STORE_CTX_set_error(store, X509_V_ERR_APPLICATION_VERIFICATION);
  return 0;
}

std::string TlsSession::peer_pem() const {
  X509* const certificate = SSL_get0_peer_certificate(ssl_of(ssl_));
  return certificate != nullptr ? pem_of(certificate) : "";
}

const char* TlsSession::outdated(const TlsContext& now) const {
  if (ends_s_ != 0 && now.time_s() > ends_s_) return "the connection's certificate has expired";
  for (const std::string& number : shown_)
    if (now.revoked_.count(number) != 0) return "the connection's certificate was revoked";
  return nullptr;
}

absl::Status TlsSession::failure(int rv) {
  const int error = SSL_get_error(ssl_of(ssl_), rv);
  if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) return absl::OkStatus();
  (void)BIO_reset(bio_of(in_));  // OpenSSL reads no more of it
  if (error == SSL_ERROR_ZERO_RETURN)
    return absl::UnavailableError("the other side has closed the TLS session");
  const unsigned long code = ERR_peek_error();
  const int reason = ERR_GET_REASON(code);
  const long verified = SSL_get_verify_result(ssl_of(ssl_));
  const std::string words = openssl_reason();
  if (ERR_GET_LIB(code) == ERR_LIB_SSL) {
    if (reason == SSL_R_CERTIFICATE_VERIFY_FAILED)
      return absl::UnauthenticatedError(
          StrCat("the peer's certificate is not accepted: ",
                 why_.empty() ? words_of(verified, context_->time_s()) : why_));
    if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE)
      return absl::UnauthenticatedError("the peer presented no certificate");
    const int alert = reason - SSL_AD_REASON_OFFSET;
    if (alert == SSL_AD_PROTOCOL_VERSION)  // kTlsMismatch
      return absl::UnauthenticatedError(
          "the peer does not use TLS 1.3; if the cluster runs without TLS, unset tls_ca, tls_cert "
          "and tls_key");
    // 42 to 49: bad, unsupported, revoked, expired, unknown certificate, illegal parameter, unknown
    // CA, access denied; 116: certificate required.
    if ((alert >= 42 && alert <= 49 && alert != 47) || alert == 116)
      return absl::UnauthenticatedError(StrCat("the other side does not accept our certificate (",
                                               to_string(context_->own()),
                                               "): ", SSL_alert_desc_string_long(alert)));
  }
  return InvalidArgumentError(StrCat("TLS: ", words));
}

absl::Status TlsSession::feed(std::string_view received, std::string* plain) {
  ERR_clear_error();
  SSL* ssl = ssl_of(ssl_);
  // write() drains out_, so it holds only what OpenSSL has sent on its own.
  if (established_ && BIO_ctrl_pending(bio_of(out_)) > kMaxUnsentAnswerBytes)
    return absl::ResourceExhaustedError(
        "TLS: the peer keeps requesting key updates without reading the replies");
  if (BIO_write(bio_of(in_), received.data(), static_cast<int>(received.size())) !=
      static_cast<int>(received.size()))
    return absl::ResourceExhaustedError("out of memory");
  if (!established_) {
    const int rv = SSL_do_handshake(ssl);
    if (rv != 1) return failure(rv);
    established_ = true;
    const std::string waiting = std::move(waiting_);
    waiting_.clear();
    if (!waiting.empty()) write(waiting);
  }
  for (;;) {
    char buffer[16 * 1024];
    const int n = SSL_read(ssl, buffer, sizeof buffer);
    if (n <= 0) return failure(n);
    plain->append(buffer, static_cast<size_t>(n));
    // Another read would only allocate a buffer to find that nothing is there.
    if (BIO_ctrl_pending(bio_of(in_)) == 0 && SSL_has_pending(ssl) == 0) return absl::OkStatus();
  }
}

void TlsSession::write(std::string_view plain) {
  if (!established_) {
    waiting_.append(plain.data(), plain.size());
    return;
  }
  ERR_clear_error();
  sealed_.reserve(sealed_.size() + plain.size() + plain.size() / 512 + 64);
  while (!plain.empty()) {
    const size_t part = std::min<size_t>(plain.size(), SSL3_RT_MAX_PLAIN_LENGTH);
    const int n = SSL_write(ssl_of(ssl_), plain.data(), static_cast<int>(part));
    if (n <= 0) return;  // the session has failed; the next feed says so
    plain.remove_prefix(static_cast<size_t>(n));
    drain();
  }
}

void TlsSession::drain() {
  const size_t before = sealed_.size(), more = BIO_ctrl_pending(bio_of(out_));
  if (more == 0) return;
  sealed_.resize(before + more);
  BIO_read(bio_of(out_), &sealed_[before], static_cast<int>(more));
}

bool TlsSession::has_output() const {
  return !sealed_.empty() || BIO_ctrl_pending(bio_of(out_)) > 0;
}

std::string TlsSession::take_output() {
  drain();
  return std::exchange(sealed_, {});
}

}  // namespace xce::net

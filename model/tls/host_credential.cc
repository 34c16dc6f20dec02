#include "model/tls/host_credential.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "common/base/files.h"
#include "common/base/json_parse.h"
#include "common/base/status_macros.h"
#include "model/tls/key_pair.h"
#include "model/tls/proxy.h"

namespace xce::net {
namespace {

using absl::InvalidArgumentError;
using absl::StrCat;

constexpr size_t kMaxCaBytes = size_t{1} << 20;
constexpr char kInstanceField[] = "instance";  // no other join file has it
constexpr char kHostCommonName[] = "host";

constexpr std::pair<const char*, std::string HostCredential::*> kFields[] = {
    {"host", &HostCredential::host},
    {kInstanceField, &HostCredential::instance_key},
    {"masters", &HostCredential::masters},
    {"ca", &HostCredential::ca},
    {"certificate", &HostCredential::certificate},
    {"key", &HostCredential::key}};

// The names and addresses become lines of a settings file.
absl::Status check_names(const HostCredential& credential) {
  if (!valid_cert_name(credential.host) || !valid_cert_name(credential.instance_key))
    return InvalidArgumentError("the credential has an invalid host name or instance key");
  const std::string& masters = credential.masters;
  const auto is_plain = [](char c) { return absl::ascii_isprint(c) && c != '"' && c != '\\'; };
  if (masters.empty() || !std::all_of(masters.begin(), masters.end(), is_plain))
    return InvalidArgumentError("the credential has invalid controller addresses");
  return absl::OkStatus();
}

absl::Status add_certificate(const PemPair& pair, HostCredential* credential) {
  const Chain signers = parse_chain(pair.certificate);
  ASSIGN_OR_RETURN(const CertIdentity signer, identity_of(signers));
  if (signer.role != Role::kScheduler)
    return InvalidArgumentError(
        StrCat("only a scheduler can issue a host's credential, not ", to_string(signer)));
  const Key key(EVP_EC_gen("P-256"), EVP_PKEY_free);
  if (key == nullptr) return openssl_error("making a key");
  ASSIGN_OR_RETURN(const std::string proxy,
                   sign_proxy(signers[0].get(), parse_private_key(pair.key).get(), key.get(),
                              StrCat(credential->host, "/", credential->instance_key), 0));
  credential->certificate = proxy + pem_of(signers);
  credential->key = pem_of(key.get());
  return absl::OkStatus();
}

std::string join_file_of(const HostCredential& credential) {
  nlohmann::json json;
  for (const auto& [name, field] : kFields)
    if (!(credential.*field).empty()) json[name] = credential.*field;
  return json.dump(-1, ' ', /*ensure_ascii=*/true, nlohmann::json::error_handler_t::replace);
}

}  // namespace

absl::StatusOr<std::string> make_host_credential(const TlsFiles& scheduler,
                                                 const std::string& masters,
                                                 const std::string& host,
                                                 const std::string& instance_key) {
  HostCredential credential{host, instance_key, masters};
  RETURN_IF_ERROR(check_names(credential));
  if (!scheduler.any()) return join_file_of(credential);
  ASSIGN_OR_RETURN(credential.ca, read_whole_file(scheduler.ca, kMaxCaBytes));
  ASSIGN_OR_RETURN(const PemPair pair, read_key_pair({scheduler.cert, scheduler.key}));
  return sign_host_credential(pair, std::move(credential));
}

absl::StatusOr<std::string> sign_host_credential(const PemPair& scheduler,
                                                 HostCredential credential) {
  RETURN_IF_ERROR(add_certificate(scheduler, &credential));
  return join_file_of(credential);
}

bool is_host_credential(const std::string& text) {
  return try_parse_json<nlohmann::json>(text).contains(kInstanceField);
}

absl::StatusOr<HostCredential> parse_host_credential(const std::string& text) {
  const nlohmann::json json = try_parse_json<nlohmann::json>(text);
  if (!json.contains(kInstanceField))
    return InvalidArgumentError("not a credential for a host of a pool");
  HostCredential credential;
  for (const auto& [name, field] : kFields) {
    const auto found = json.find(name);
    if (found == json.end()) continue;
    if (!found->is_string())
      return InvalidArgumentError(StrCat("the credential's field '", name, "' is not a string"));
    credential.*field = found->get<std::string>();
  }
  RETURN_IF_ERROR(check_names(credential));
  if (credential.ca.empty() != credential.certificate.empty() ||
      credential.ca.empty() != credential.key.empty())
    return InvalidArgumentError("the credential needs all of ca, certificate and key, or none");
  return credential;
}

absl::StatusOr<std::string> certify_host_key(const HostCredential& credential,
                                             const std::string& host_key) {
  const Chain signers = parse_chain(credential.certificate);
  const Key signer_key = parse_private_key(credential.key), key = parse_private_key(host_key);
  const bool is_whole = !signers.empty() && signer_key != nullptr &&
                        X509_check_private_key(signers[0].get(), signer_key.get()) == 1;
  ERR_clear_error();
  if (!is_whole) return InvalidArgumentError("the credential's certificate or key is damaged");
  if (key == nullptr) return InvalidArgumentError("the host's key is not a private key in PEM");
  // The dates are the credential's: the clock of a machine that has just booted may be wrong.
  ASSIGN_OR_RETURN(std::string chain,
                   sign_proxy(signers[0].get(), signer_key.get(), key.get(), kHostCommonName, 0));
  chain += pem_of(signers);
  ASSIGN_OR_RETURN(const CertIdentity host, identity_of(parse_chain(chain)));
  if (host.role != Role::kWorker || host.name != credential.host ||
      host.instance_key != credential.instance_key)
    return InvalidArgumentError("the credential's certificate is for another host or instance");
  return chain;
}

}  // namespace xce::net

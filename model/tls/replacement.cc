#include "model/tls/replacement.h"

#include <algorithm>
#include <ctime>
#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/files.h"
#include "common/base/new_file.h"
#include "common/base/status_macros.h"
#include "model/tls/key_pair.h"
#include "model/tls/ledger.h"
#include "model/tls/pki.h"
#include "model/tls/proxy.h"
#include "model/tls/signer.h"

namespace xce::net {
namespace {

constexpr size_t kMaxBundleBytes = size_t{1} << 20;

// A file's certificates in one spelling, so that they can be compared as text.
std::string bundle_in(const std::string& path) {
  return pem_of(parse_chain(read_whole_file(path, kMaxBundleBytes).value_or("")));
}

std::string bundle_without(const std::string& bundle, const std::string& dropped) {
  std::string rest;
  for (const Certificate& one : parse_chain(bundle))
    if (const std::string pem = pem_of(one.get()); !absl::StrContains(dropped, pem)) rest += pem;
  return rest;
}

std::string serial_of(const std::string& pem) {
  const Certificate certificate = parse_certificate(pem);
  ERR_clear_error();
  return certificate != nullptr ? digits_of(X509_get0_serialNumber(certificate.get())) : "";
}

std::string follower_key(const std::string& role, const std::string& name,
                         const std::string& digest, bool by_hand) {
  const bool is_apart = by_hand && role == name_of(Role::kUser);
  return absl::StrCat(role, is_apart ? "-by-hand " : " ", name, " ", digest);
}

absl::Status out_of_order(const char* state, const char* step) {
  return absl::FailedPreconditionError(absl::StrCat(state, "; the next step is '", step, "'"));
}

// What remains to be done after a switch has been committed.
absl::Status complete_switch(const std::string& dir) {
  RETURN_IF_ERROR(repair_key_pair({dir + "/ca.crt", dir + "/ca.key"}));
  std::error_code error;
  std::filesystem::remove_all(dir + "/next", error);
  if (error)
    return absl::UnavailableError(absl::StrCat("cannot remove ", dir, "/next: ", error.message()));
  return pki_refresh_revocations(dir, std::time(nullptr));
}

}  // namespace

Stage pki_stage(const std::string& dir) {
  const Chain bundle = parse_chain(bundle_in(dir + "/ca.crt"));
  const std::string next = bundle_in(dir + "/next/ca.crt");
  const std::string previous = bundle_in(dir + "/previous.crt");
  for (size_t i = 1; i < bundle.size(); ++i) {
    const std::string pem = pem_of(bundle[i].get());
    if (pem == next) return Stage::kBegun;
    if (absl::StrContains(previous, pem)) return Stage::kSwitched;
  }
  return Stage::kNone;
}

absl::Status pki_begin_replacement(const std::string& dir) {
  ASSIGN_OR_RETURN(const Signer old, read_signer(dir));
  const Stage stage = pki_stage(dir);
  if (stage == Stage::kSwitched) return out_of_order("a new authority already signs", "finish");
  if (stage == Stage::kBegun) return absl::OkStatus();
  if (const absl::Status made = pki_init(dir + "/next"); !absl::IsAlreadyExists(made))
    RETURN_IF_ERROR(made);
  ASSIGN_OR_RETURN(const Signer next, read_signer(dir + "/next"));
  if (X509_subject_name_cmp(old.certificate.get(), next.certificate.get()) != 0)
    return absl::FailedPreconditionError(
        absl::StrCat("XCE did not create the authority in ", dir, ", and cannot replace it"));
  return write_new_file(dir + "/ca.crt",
                        bundle_in(dir + "/ca.crt") + pem_of(next.certificate.get()), 0644);
}

absl::Status pki_switch_authority(const std::string& dir) {
  ASSIGN_OR_RETURN(const Signer old, read_signer(dir));
  const Stage stage = pki_stage(dir);
  if (stage == Stage::kNone) return out_of_order("no replacement is in progress", "begin");
  if (stage == Stage::kBegun) {
    ASSIGN_OR_RETURN(const Signer next, read_signer(dir + "/next"));
    const std::string retiring = pem_of(old.certificate.get());
    const std::string signing = pem_of(next.certificate.get());
    const std::string earlier = bundle_without(bundle_in(dir + "/previous.crt"), retiring);
    RETURN_IF_ERROR(write_new_file(dir + "/previous.crt", earlier + retiring, 0644));
    RETURN_IF_ERROR(replace_key_pair(
        {dir + "/ca.crt", dir + "/ca.key"},
        {signing + bundle_without(bundle_in(dir + "/ca.crt"), signing), pem_of(next.key.get())}));
  }
  return complete_switch(dir);
}

absl::Status pki_finish_replacement(const std::string& dir) {
  RETURN_IF_ERROR(read_signer(dir).status());
  const Stage stage = pki_stage(dir);
  const std::string previous = bundle_in(dir + "/previous.crt");
  if (stage == Stage::kBegun) return out_of_order("the old authority still signs", "switch");
  if (stage == Stage::kNone)
    return previous.empty() ? out_of_order("no replacement is in progress", "begin")
                            : absl::OkStatus();
  // Unlike a change of ca.crt, a revocation also closes the connections that are open.
  Revocations revoked;
  for (const Certificate& one : parse_chain(previous))
    revoked.emplace(digits_of(X509_get0_serialNumber(one.get())), std::time(nullptr));
  RETURN_IF_ERROR(record_revocations(dir, revoked));
  RETURN_IF_ERROR(complete_switch(dir));
  return write_new_file(dir + "/ca.crt", bundle_without(bundle_in(dir + "/ca.crt"), previous),
                        0644);
}

absl::StatusOr<Progress> pki_progress(const std::string& dir) {
  RETURN_IF_ERROR(read_signer(dir).status());
  Progress progress{pki_stage(dir)};
  if (progress.stage == Stage::kNone) return progress;
  ASSIGN_OR_RETURN(const Ledger ledger, read_ledger(dir));
  const std::string digest = pki_digest(pki_trust(dir).trusted);
  const int64_t now_s = std::time(nullptr);
  for (const Issued& one : read_issued(dir)) {
    const auto details = ledger.issued.find(one.serial);
    const bool has_expired = details != ledger.issued.end() && details->second.expiry_s < now_s;
    if (has_expired || ledger.revoked.count(one.serial) != 0) continue;
    const std::string holder = absl::StrCat(one.role, " ", one.name);
    const bool by_hand =
        one.role == name_of(Role::kUser) &&
        serial_of(bundle_in(absl::StrCat(dir, "/user-", one.name, ".crt"))) == one.serial;
    const auto follower = ledger.followers.find(follower_key(one.role, one.name, digest, by_hand));
    const bool has_followed = follower != ledger.followers.end();
    (has_followed ? progress.followed : progress.lagging).insert(holder);
    if (has_followed && one.role == name_of(Role::kScheduler))
      progress.schedulers_followed_s = std::max(progress.schedulers_followed_s, follower->second);
  }
  return progress;
}

Trust pki_trust(const std::string& dir) {
  const std::string previous = bundle_in(dir + "/previous.crt");
  if (previous.empty() && pki_stage(dir) == Stage::kNone) return {};
  return {bundle_in(dir + "/ca.crt"), previous};
}

absl::Status pki_record_follower(const std::string& dir, const CertIdentity& holder,
                                 const std::string& digest, bool by_hand) {
  if (pki_stage(dir) == Stage::kNone || digest != pki_digest(pki_trust(dir).trusted))
    return absl::OkStatus();
  ASSIGN_OR_RETURN(const Ledger ledger, read_ledger(dir));
  const std::string follower = follower_key(name_of(holder.role), holder.name, digest, by_hand);
  if (ledger.followers.count(follower) != 0) return absl::OkStatus();
  return record_follower(dir, follower, std::time(nullptr));
}

bool pki_is_revoked(const std::string& dir, const std::string& certificate) {
  return read_ledger(dir).value_or(Ledger{}).revoked.count(serial_of(certificate)) != 0;
}

bool pki_share_authority(const std::string& one, const std::string& other) {
  return one == other ||
         bundle_without(one, pem_of(parse_chain(other))) != pem_of(parse_chain(one));
}

std::string pki_merge_trust(const std::string& own, const Trust& trust) {
  return trust.trusted + bundle_without(own, trust.trusted + trust.previous);
}

bool pki_is_from_signer(const std::string& certificate, const std::string& trusted) {
  const Certificate leaf = parse_certificate(certificate), signer = parse_certificate(trusted);
  const bool is_signed = leaf != nullptr && signer != nullptr &&
                         X509_verify(leaf.get(), X509_get0_pubkey(signer.get())) == 1;
  ERR_clear_error();
  return is_signed;
}

}  // namespace xce::net

#include "model/access/certificate_record.h"

#include <algorithm>
#include <string>

namespace xce {
namespace {

constexpr size_t kMaxDigits = 64, kMaxCertificateNameBytes = 255;
constexpr int64_t kObsoleteAfterS = int64_t{30} * 86'400;

bool is_hexadecimal(const std::string& digits) {
  return digits.size() <= kMaxDigits &&
         digits.find_first_not_of("0123456789ABCDEFabcdef") == std::string::npos;
}

bool is_one_word(const std::string& name) {
  const auto is_visible = [](unsigned char c) { return c > ' ' && c < 0x7f; };
  return name.size() <= kMaxCertificateNameBytes &&
         std::all_of(name.begin(), name.end(), is_visible);
}

template <typename T>
bool fill_if_unset(const T& from, T* to) {
  if (*to != T() || from == T()) return false;
  *to = from;
  return true;
}

}  // namespace

bool is_valid_record(const CertificateRecord& record) {
  const bool has_holder = record.role != Role::kNone;
  return !record.serial.empty() && is_hexadecimal(record.serial) && is_hexadecimal(record.renews) &&
         is_hexadecimal(record.key_digest) && is_one_word(record.name) &&
         has_holder != record.name.empty() && (has_holder || record.revoked_s != 0) &&
         record.expires_s >= 0 && record.revoked_s >= 0;
}

bool is_obsolete(const CertificateRecord& record, int64_t now_s) {
  return record.expires_s != 0 && record.expires_s < now_s - kObsoleteAfterS;
}

bool merge_record(const CertificateRecord& from, CertificateRecord* to) {
  bool changed = fill_if_unset(from.serial, &to->serial);
  changed |= fill_if_unset(from.role, &to->role);
  changed |= fill_if_unset(from.name, &to->name);
  changed |= fill_if_unset(from.key_digest, &to->key_digest);
  changed |= fill_if_unset(from.renews, &to->renews);
  changed |= fill_if_unset(from.expires_s, &to->expires_s);
  changed |= fill_if_unset(from.revoked_s, &to->revoked_s);
  return changed;
}

}  // namespace xce

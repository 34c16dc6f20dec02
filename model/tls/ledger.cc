#include "model/tls/ledger.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/files.h"
#include "common/base/new_file.h"
#include "common/base/status_macros.h"
#include "common/base/unique_fd.h"

namespace xce::net {
namespace {

constexpr size_t kMaxLedgerBytes = size_t{256} << 20;  // about three million certificates

absl::Status append_lines(const std::string& path, std::string lines) {
  const UniqueFd fd(open(path.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0644));
  const off_t size = fd.valid() ? lseek(fd.get(), 0, SEEK_END) : -1;
  // A crash or a full disk may have left half a line, which must not swallow the next one.
  if (char last = 0; size > 0 && pread(fd.get(), &last, 1, size - 1) == 1 && last != '\n')
    lines.insert(0, "\n");
  if (size < 0 || !write_all(fd.get(), lines) || fsync(fd.get()) != 0)
    return absl::UnavailableError(absl::StrCat("cannot write ", path, ": ", std::strerror(errno)));
  return size == 0 ? sync_directory_of(path) : absl::OkStatus();
}

}  // namespace

absl::StatusOr<Ledger> read_ledger(const std::string& dir) {
  const absl::StatusOr<std::string> text = read_whole_file(dir + "/ledger.txt", kMaxLedgerBytes);
  if (absl::IsNotFound(text.status())) return Ledger{};
  if (!text.ok()) return text.status();
  Ledger ledger;
  for (const absl::string_view line : absl::StrSplit(*text, '\n')) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ', absl::SkipEmpty());
    int64_t time_s = 0;
    if (words.size() < 3 || !absl::SimpleAtoi(words[1], &time_s)) continue;
    if (words[0] == "issued" && words.size() == 4) ledger.issued[words[3]] = {time_s, words[2]};
    if (words[0] == "renews" && words.size() == 4) ledger.renews[words[3]] = words[2];
    if (words[0] == "revoked" && words.size() == 3) ledger.revoked.emplace(words[2], time_s);
    if (words[0] == "follows" && words.size() == 5)
      ledger.followers.emplace(absl::StrCat(words[2], " ", words[3], " ", words[4]), time_s);
  }
  return ledger;
}

std::vector<Issued> read_issued(const std::string& dir) {
  std::vector<Issued> all;
  std::ifstream issued(dir + "/issued.txt");
  for (std::string line; std::getline(issued, line);) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    if (words.size() == 3) all.push_back({words[0], words[1], words[2]});
  }
  return all;
}

std::vector<std::string> issued_serials(const std::string& dir, Role role,
                                        const std::string& name) {
  std::vector<std::string> serials;
  for (const Issued& one : read_issued(dir))
    if (one.role == name_of(role) && (name.empty() || one.name == name))
      serials.push_back(one.serial);
  return serials;
}

absl::Status record_issues(const std::string& dir, const std::vector<CertificateRecord>& records) {
  std::string details, names;
  for (const CertificateRecord& one : records) {
    if (!one.renews.empty())
      absl::StrAppend(&details, "renews ", one.expires_s, " ", one.renews, " ", one.serial, "\n");
    if (!one.key_digest.empty())
      absl::StrAppend(&details, "issued ", one.expires_s, " ", one.key_digest, " ", one.serial,
                      "\n");
    absl::StrAppend(&names, one.serial, " ", name_of(one.role), " ", one.name, "\n");
  }
  // issued.txt reserves the name, and only the key's digest lets its owner repeat the request.
  if (!details.empty()) RETURN_IF_ERROR(append_lines(dir + "/ledger.txt", details));
  return names.empty() ? absl::OkStatus() : append_lines(dir + "/issued.txt", names);
}

absl::Status record_revocations(const std::string& dir, const Revocations& revocations) {
  std::string lines;
  for (const auto& [serial, time_s] : revocations)
    absl::StrAppend(&lines, "revoked ", time_s, " ", serial, "\n");
  return lines.empty() ? absl::OkStatus() : append_lines(dir + "/ledger.txt", lines);
}

absl::Status record_follower(const std::string& dir, const std::string& follower, int64_t time_s) {
  return append_lines(dir + "/ledger.txt", absl::StrCat("follows ", time_s, " ", follower, "\n"));
}

}  // namespace xce::net

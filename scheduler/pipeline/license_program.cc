#include "scheduler/pipeline/license_program.h"

#include <chrono>
#include <cstdlib>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/site_program.h"

namespace xce::sched {
namespace {

constexpr int kStandbyMs = 1000;  // between looks whether this scheduler is active

}  // namespace

absl::StatusOr<std::vector<License>> parse_licenses(std::string_view text) {
  std::vector<License> out;
  size_t number = 0;
  for (const absl::string_view line :
       absl::StrSplit(absl::string_view(text.data(), text.size()), '\n')) {
    ++number;
    const std::vector<std::string> words =
        absl::StrSplit(line, absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
    if (words.empty() || words[0][0] == '#') continue;
    License license;
    license.name = words[0];
    if (words.size() != 3 || !absl::SimpleAtoi(words[1], &license.total) ||
        !absl::SimpleAtoi(words[2], &license.elsewhere)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "line ", number, " is not NAME TOTAL USED_ELSEWHERE: '", line.substr(0, 100), "'"));
    }
    out.push_back(std::move(license));
  }
  return out;
}

LicenseProgram::LicenseProgram(client::Link* link, const SchedulerSession* session,
                               SharedView* shared, const LicenseOptions& options, LogFn log)
    : link_(link), session_(session), shared_(shared), options_(options), log_(std::move(log)) {}

void LicenseProgram::stop() {
  std::lock_guard<std::mutex> lock(mutex_);
  stop_ = true;
  stopping_.notify_all();
}

bool LicenseProgram::rest(int ms) {
  std::unique_lock<std::mutex> lock(mutex_);
  stopping_.wait_for(lock, std::chrono::milliseconds(ms), [this] { return stop_.load(); });
  return !stop_;
}

void LicenseProgram::run() {
  if (options_.program.empty()) return;
  bool active;
  do {
    active = session_->deciding_epoch().has_value();
    if (active) compare();
  } while (rest(active ? options_.every_ms : kStandbyMs));
}

void LicenseProgram::compare() {
  const char* const path = getenv("PATH");
  const ProgramEnd end =
      run_site_program(options_.program, {absl::StrCat("PATH=", path == nullptr ? "" : path)},
                       std::chrono::milliseconds(options_.limit_ms), &stop_);
  if (stop_) return;
  const absl::StatusOr<std::vector<License>> licenses =
      end.failure.empty() ? parse_licenses(end.output) : absl::AbortedError(end.failure);
  if (!licenses.ok()) {
    log_(XCE_LOG_WARN, absl::StrCat("license counts were not updated: ", options_.program, ": ",
                                    std::string(licenses.status().message())));
    return;
  }
  for (const License& license : *licenses) {
    PolicyControl change;
    change.policy.kind = PolicyKind::kLicense;
    change.policy.license = license;
    bool is_known = false;
    shared_->call([&] {
      const Policy* const known = shared_->view.rules().policy(key_of(change.policy));
      is_known = known != nullptr && known->license.total == license.total &&
                 known->license.elsewhere == license.elsewhere;
    });
    if (is_known) continue;
    if (stop_) return;
    if (link_->write(change) < 0) {
      log_(XCE_LOG_WARN,
           absl::StrCat("license ", license.name, " was not updated: ", link_->last_error()));
    }
  }
}

}  // namespace xce::sched

#include "worker/agent/site_reboot.h"

#include <spdlog/spdlog.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "common/base/detached.h"
#include "common/base/new_file.h"
#include "common/base/site_program.h"

namespace xce::worker {
namespace {

// Returns how the program failed, or "".
std::string reboot_once(const SiteReboot::Settings& settings, Index order) {
  const std::string file = settings.data_dir + "/reboot";
  const std::string mark = absl::StrCat(order, "@", settings.boot_id);
  std::string last;
  std::ifstream(file) >> last;
  if (last == mark) return "";
  spdlog::info("rebooting this host with {}", settings.command.front());
  const ProgramEnd end =
      run_site_command(settings.command, "",
                       {"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                        "XCE_HOST=" + settings.host},
                       settings.limit);
  if (!end.failure.empty())
    spdlog::error("the reboot program failed: {}", end.failure);
  else if (!write_new_file(file, mark, 0600).ok())
    spdlog::warn("cannot write {}; a restarted worker would run the reboot program again", file);
  return end.failure;
}

}  // namespace

struct SiteReboot::Outcome {
  void set(std::string text) {
    failure = std::move(text);
    known = true;
  }
  std::string failure;  // may be read once `known` is set
  std::atomic<bool> known{false};
};

bool SiteReboot::host_is_idle() {
  if (!supervisor_->alive().empty()) return false;
  // A job has a file there until its epilog has ended (site.h).
  std::error_code missing;
  return std::filesystem::is_empty(settings_.data_dir + "/site", missing) || missing;
}

void SiteReboot::start(Index order) {
  outcome_ = std::make_shared<Outcome>();
  const bool runs = run_detached([outcome = outcome_, settings = settings_, order] {
    outcome->set(reboot_once(settings, order));
  });
  if (!runs) outcome_->set("cannot create a thread to run the program");
}

std::string SiteReboot::failure() {
  return outcome_ != nullptr && outcome_->known ? outcome_->failure : "";
}

}  // namespace xce::worker

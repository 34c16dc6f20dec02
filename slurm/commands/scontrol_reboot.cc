#include "slurm/commands/scontrol_reboot.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "frontend/text/slurm_settings.h"
#include "model/types/host_names.h"
#include "slurm/command.h"

namespace xce::slurm {
namespace {

int send_reboot_control(HostControl control, const std::vector<std::string>& lists) {
  if (lists.empty()) return complain("Missing node list. Specify ALL or a list such as n[1-4]");
  if (lists.size() > 1) return complain("too many arguments; separate node names with commas");
  control.all = cli::same_word(lists[0], "ALL");
  if (!control.all) {
    const auto names = HostNames::parse(lists[0]);
    if (!names.ok() || names->empty()) return complain("Invalid node name specified: " + lists[0]);
    control.hosts = names->expand(kMaxHostsPerRequest + 1);
    if (control.hosts.size() > kMaxHostsPerRequest)
      return complain(absl::StrCat("too many nodes; the limit is ", kMaxHostsPerRequest));
  }
  const auto session = connect(cli::kPeopleDeadlineMs);
  if (!session.ok()) return complain("scontrol_reboot_nodes", session.status());
  const char* const what =
      control.action == HostAction::kReboot ? "cannot reboot" : "cannot cancel the reboot";
  Result result;  // makes write() print the notices
  const absl::Status status = (*session)->write(what, control, &result).status();
  return status.ok() ? 0 : complain(std::string(status.message()));
}

}  // namespace

int scontrol_reboot(const std::vector<std::string>& words) {
  HostControl control;
  control.action = HostAction::kReboot;
  control.keep_scheduling = true;
  std::vector<std::string> lists;
  for (const std::string& word : words) {
    const cli::Setting setting = cli::read_setting(word);
    if (cli::same_word(word, "ASAP"))
      control.keep_scheduling = false;
    else if (word.find('=') == std::string::npos)
      lists.push_back(word);
    else if (cli::same_word(setting.key, "Reason"))
      control.reason = setting.value;
    else if (cli::same_word(word, "NextState=RESUME"))
      control.after = AfterReboot::kResume;
    else if (cli::same_word(word, "NextState=DOWN"))
      control.after = AfterReboot::kDrain;
    else
      return complain("Invalid option " + word + "; use ASAP, nextstate=RESUME|DOWN or reason=");
  }
  return send_reboot_control(std::move(control), lists);
}

int scontrol_cancel_reboot(const std::vector<std::string>& words) {
  return send_reboot_control({HostAction::kCancelReboot, "", ""}, words);
}

}  // namespace xce::slurm

// xce doctor: checks this machine and the cluster, and prints a fix for each finding.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/commands.h"
#include "cli/commands/doctor/checks.h"
#include "cli/commands/doctor/gather.h"
#include "cli/commands/doctor/gather_daemons.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

struct DoctorOptions {
  bool local = false;
};

Cell severity_cell(doctor::Severity severity) {
  if (severity == doctor::Severity::kProblem) return {"problem", Colour::kRed};
  if (severity == doctor::Severity::kWarning) return {"warning", Colour::kYellow};
  return {"ok", Colour::kGreen};
}

std::string finding_text(const doctor::Finding& finding) {
  const Cell severity = severity_cell(finding.severity);
  std::string text =
      absl::StrCat(paint(absl::StrFormat("%-8s", severity.text), severity.colour, use_colour()),
                   absl::StrFormat(" %-12s %s\n", finding.check, printable(finding.message)));
  if (!finding.fix.empty())
    absl::StrAppendFormat(&text, "%22sfix: %s\n", "", printable(finding.fix));
  return text;
}

absl::StatusOr<int> run_doctor(const Context& context, const DoctorOptions& options) {
  ASSIGN_OR_RETURN(doctor::MachineFacts machine, doctor::gather_machine());
  doctor::gather_daemons(&machine);
  std::vector<doctor::Finding> findings = doctor::check_machine(machine);
  if (!options.local) {
    const std::vector<doctor::Finding> more =
        doctor::check_cluster(doctor::gather_cluster(context.connection, machine), machine);
    findings.insert(findings.end(), more.begin(), more.end());
  }
  int problems = 0, warnings = 0;
  Json list = Json::array();
  for (const doctor::Finding& finding : findings) {
    if (finding.severity == doctor::Severity::kProblem) ++problems;
    if (finding.severity == doctor::Severity::kWarning) ++warnings;
    if (!context.json) print(finding_text(finding));
    list.push_back(Json{{"check", finding.check},
                        {"severity", severity_cell(finding.severity).text},
                        {"message", finding.message},
                        {"fix", finding.fix}});
  }
  if (context.json) {
    print_json(Json{{"findings", list}, {"problems", problems}, {"warnings", warnings}});
  } else {
    print(absl::StrCat(problems, problems == 1 ? " problem, " : " problems, ", warnings,
                       warnings == 1 ? " warning\n" : " warnings\n"));
  }
  return problems == 0 ? kOk : kFailure;
}

}  // namespace

void register_doctor(Registry* registry) {
  auto [command, options] = registry->add_with<DoctorOptions>(
      "doctor", "check this machine and the cluster, and print how to fix what is wrong",
      "  xce doctor            exits with 1 if it finds a problem; warnings do not count\n"
      "  xce doctor --local    check only this machine",
      run_doctor);
  command.app->add_flag("--local", options.local, "do not contact the cluster");
}

}  // namespace xce::cli

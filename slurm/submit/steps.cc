#include "slurm/submit/steps.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "libxce/base/status_macros.h"

namespace xce::slurm {
namespace {

// What follows is read as files, unless it says otherwise: "all", "none", a rank.
std::string file_of(const std::string& text) {
  return text == "all" ? "" : text == "none" ? "/dev/null" : text;
}

void read_input(const std::string& text, cli::TaskRun* run) {
  if (text == "none") {
    run->input = cli::TaskRun::kNone;
  } else if (absl::SimpleAtoi(text, &run->input_rank)) {
    run->input = cli::TaskRun::kOne;
  } else {
    run->in = file_of(text);
  }
}

// How much of the job's processors it has, and whether it waits for them.
StepShare share_of(const Given& given) {
  for (const char* option : {"overlap", "overcommit", "pty"})
    if (given.has(option)) return StepShare::kNone;
  for (const char* option : {"exact", "exclusive", "cpus-per-task"})
    if (given.has(option)) return StepShare::kExact;
  return StepShare::kWhole;
}

// "pmi2" and "pmix_v4" are kinds of what XCE has. False: it has no such thing.
bool read_mpi(const std::string& text, std::string* to) {
  for (const char* known : {"none", "pmix", "pmi"})
    if (to->empty() && absl::StartsWith(text, known)) *to = known;
  if (text == "openmpi") *to = "none";
  return text.empty() || !to->empty();
}

}  // namespace

absl::StatusOr<cli::TaskRun> tasks_of(const Given& given, const Surroundings& around,
                                      const std::vector<std::string>& hosts) {
  cli::TaskRun run;
  uint32_t relative = 0;
  const auto wrong = [&given](const char* option) {
    return absl::InvalidArgumentError(
        absl::StrCat("Invalid --", option, " specification: ", given.text(option)));
  };
  const std::pair<const char*, uint32_t*> numbers[] = {{"ntasks", &run.tasks},
                                                       {"ntasks-per-node", &run.tasks_per_host},
                                                       {"cpus-per-task", &run.step.cpus},
                                                       {"wait", &run.wait_s},
                                                       {"relative", &relative}};
  for (const auto& [option, to] : numbers)
    if (given.has(option) && !absl::SimpleAtoi(given.text(option), to)) return wrong(option);
  // Of "2-4" hosts the job has what it has.
  if (given.has("nodes") &&
      !absl::SimpleAtoi(given.text("nodes").substr(0, given.text("nodes").find('-')), &run.hosts))
    return wrong("nodes");
  if (run.tasks != 0) run.hosts = std::min(run.hosts, run.tasks);
  run.wanted_hosts = given.text("nodelist");
  run.refused_hosts = given.text("exclude");
  if (relative != 0) {
    if (relative >= hosts.size()) return wrong("relative");
    run.refused_hosts = absl::StrJoin(hosts.begin(), hosts.begin() + relative, ",");
  }
  ASSIGN_OR_RETURN(run.cyclic, parse_distribution(given.text("distribution")));

  read_input(given.text("input"), &run);
  run.out = file_of(given.text("output"));
  run.err = given.has("error") ? file_of(given.text("error")) : run.out;
  run.append = absl::StartsWith(given.text("open-mode"), "a");
  run.label = given.has("label");
  run.pty = given.has("pty");
  run.end_all_on_failure = given.has("kill-on-bad-exit") && given.text("kill-on-bad-exit") != "0";
  run.keep_on_host_loss = given.has("no-kill") && given.text("no-kill") != "off";
  run.bind = !absl::StrContains(given.text("cpu-bind"), "none");
  if (!read_mpi(given.text("mpi"), &run.mpi)) return wrong("mpi");
  const std::string gpus = given.text("gpus-per-task");  // "2", "h100:2"
  if (!gpus.empty() && !absl::SimpleAtoi(gpus.substr(gpus.rfind(':') + 1), &run.gpus_per_task))
    return wrong("gpus-per-task");

  if (given.has("time")) {
    ASSIGN_OR_RETURN(run.step.time_limit_s, parse_limit(given.text("time")));
  }
  run.step.work_dir = absolute(given.text("chdir"), around.dir);
  run.step.name = given.text("job-name");
  if (run.step.name.empty() && !given.words.empty())
    run.step.name = given.words[0].substr(given.words[0].rfind('/') + 1);
  std::vector<std::string> environment =
      exported(given.has("export") ? given.text("export") : "ALL", around);
  if (given.has("cpus-per-task"))
    environment.push_back("SLURM_CPUS_PER_TASK=" + given.text("cpus-per-task"));
  run.step.body = std::make_shared<const JobBody>(JobBody{"", given.words, std::move(environment)});
  Step step;
  step.share = share_of(given);
  run.step.step = std::make_shared<const Step>(std::move(step));
  return run;
}

absl::StatusOr<std::vector<std::string>> programs_by_rank(
    std::string_view file, const std::vector<std::string>& arguments) {
  std::string script = "r=$XCE_RANK\n";
  for (std::string line :
       std::vector<std::string>(absl::StrSplit(std::string(file), '\n', absl::SkipWhitespace()))) {
    absl::StripLeadingAsciiWhitespace(&line);
    if (line[0] == '#') continue;
    const std::vector<std::string> parts =
        absl::StrSplit(line, absl::MaxSplits(absl::ByAnyChar(" \t"), 1));
    uint32_t before = 0;  // ranks of this line
    for (const std::string& range : std::vector<std::string>(absl::StrSplit(parts[0], ','))) {
      const size_t dash = range.find('-');
      uint32_t first = 0, last = 0;
      const bool all = range == "*";
      if (parts.size() < 2 ||
          (!all && (!absl::SimpleAtoi(range.substr(0, dash), &first) ||
                    !absl::SimpleAtoi(range.substr(dash == range.npos ? 0 : dash + 1), &last) ||
                    last < first)))
        return absl::InvalidArgumentError("no ranks and program: " + line);
      const std::string program = absl::StrReplaceAll(
          parts[1], {{"%t", "$r"}, {"%o", absl::StrCat("$((r-", first, "+", before, "))")}});
      absl::StrAppend(
          &script, all ? "" : absl::StrCat("[ $r -ge ", first, " ] && [ $r -le ", last, " ] && "),
          "exec ", program, " \"$@\"\n");
      before += last - first + 1;
    }
  }
  script += "echo \"No executable program specified for this task\" >&2\nexit 1\n";
  std::vector<std::string> command = {"sh", "-fc", script, "srun"};
  command.insert(command.end(), arguments.begin(), arguments.end());
  return command;
}

}  // namespace xce::slurm

#include "slurm/display/print_json.h"

#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/base/status_macros.h"
#include "frontend/session/terminal.h"
#include "frontend/session/unstarted_hosts.h"
#include "slurm/display/show.h"
#include "slurm/imitated_release.h"
#include "slurm/json/document.h"

namespace xce::slurm {
namespace {

constexpr char kParserPrefix[] = "data_parser/";

std::string json_option_value(const Given& given) {
  return given.text(given.has("json") ? "json" : "yaml");
}

std::optional<int> requested_version(const Given& given) {
  const std::string value = json_option_value(given);
  if (value == "latest") return json::kLastVersion;
  return json::find_version(std::string(absl::StripPrefix(value, kParserPrefix)));
}

absl::StatusOr<json::Document> new_document(cli::Session& session, const Given& given) {
  ASSIGN_OR_RETURN(const Release release, imitated_release(session));
  json::Document document;
  document.version = requested_version(given).value_or(json::version_of(release));
  document.release = json::release_for(document.version, release);
  document.user = UserName::caller().text();
  document.group = group_name(::getgid());
  ASSIGN_OR_RETURN(document.now_ms, session.now_ms());
  return document;
}

// Slurm omits the last word. scontrol has only the words that are not options, and sacctmgr none.
// sinfo has only the first of its states.
std::vector<std::string> reported_command(const Given& given, std::string_view command) {
  if (command == "sacctmgr") return {};
  std::vector<std::string> words =
      command == "scontrol" ? given.words : given.texts(kCommandLineWord);
  if (!words.empty()) words.pop_back();
  const std::string states = command == "sinfo" ? given.text("states") : "";
  const size_t cut = states.size() - std::min(states.find_first_of(",&"), states.size());
  for (std::string& word : words) {
    if (absl::EndsWith(word, states)) word.resize(word.size() - cut);
  }
  return words;
}

// A group has one value for each key, so its hosts must agree in more than the format's columns.
std::vector<HostRow> groups_of_equal_hosts(std::vector<HostRow> rows,
                                           std::vector<Column<HostRow>> columns, bool exact) {
  for (const char* const name :
       {"PartitionName", "StateComplete", "Reason", "AllocMem", "Features", "Gres", "GresUsed"}) {
    columns.push_back({find_name(host_fields(), name), {}});
  }
  const auto place = [](const HostRow& row) {  // reserved hosts come first in each queue
    const bool reserved =
        !row.hosts.empty() && row.facts->reserved.count(row.hosts[0]->attrs.name) != 0;
    return std::pair(row.queue, !reserved);
  };
  std::stable_sort(rows.begin(), rows.end(),
                   [&place](const HostRow& a, const HostRow& b) { return place(a) < place(b); });
  return joined(rows, columns, exact);
}

}  // namespace

bool wants_json(const Given& given) { return given.has("json") || given.has("yaml"); }

std::optional<int> check_json_option(const Given& given) {
  const std::string value = json_option_value(given);
  if (value.empty() || requested_version(given)) return std::nullopt;
  if (value != "list") {
    return complain(
        absl::StrCat("unknown version of JSON: ", value, "; --json=list prints the versions"));
  }
  cli::write_all(2, "Possible data_parser plugins:\n");
  for (int version = json::kFirstVersion; version <= json::kLastVersion; ++version) {
    cli::print(absl::StrCat(kParserPrefix, json::version_name(version), "\n"));
  }
  return 0;
}

absl::StatusOr<JsonPrinter> JsonPrinter::open(cli::Session& session, const Given& given,
                                              const char* command) {
  JsonPrinter printer;
  ASSIGN_OR_RETURN(printer.document_, new_document(session, given));
  printer.document_.command = reported_command(given, command);
  printer.is_squeue_ = std::string_view(command) == "squeue";
  return printer;
}

void JsonPrinter::add(const json::Content& part) {
  document_.content.subject = part.subject;
  if (part.items.empty()) return;
  std::string before = ",";
  if (!tail_) {
    json::DocumentEnds ends = json::document_ends(document_);
    before = std::move(ends.head);
    tail_ = std::move(ends.tail);
  }
  cli::print(json::indented(before + part.items, &depth_));
}

void JsonPrinter::finish() {
  if (tail_) return cli::print(json::indented(*tail_, &depth_) + "\n");
  const json::Subject subject = document_.content.subject;
  if (is_squeue_ && subject == json::Subject::kJobs)
    document_.warnings.push_back({"Zero jobs to dump", ""});
  if (subject == json::Subject::kNodes || subject == json::Subject::kPartitions)
    document_.warnings.push_back({"The query found nothing", ""});
  cli::print(json::indented(json::document_text(document_)) + "\n");
}

int print_json(cli::Session& session, const Given& given, const char* command,
               const MakeContent& make) {
  absl::StatusOr<JsonPrinter> printer = JsonPrinter::open(session, given, command);
  const absl::StatusOr<json::Content> content =
      printer.ok() ? make(printer->version()) : printer.status();
  if (!content.ok()) return complain(std::string(content.status().message()));
  printer->add(*content);
  printer->finish();
  return 0;
}

int print_squeue_json(cli::Session& session, const Given& given, const std::vector<JobRow>& rows,
                      Facts* facts) {
  const bool only_states = given.has("only-job-state");
  const auto content = only_states          ? json::job_states_content
                       : given.has("steps") ? json::steps_content
                                            : json::jobs_content;
  if (!only_states && !given.has("array"))
    return print_json(session, given, "squeue",
                      [&](int version) { return content(rows, version); });
  absl::StatusOr<JsonPrinter> printer = JsonPrinter::open(session, given, "squeue");
  const absl::StatusOr<std::vector<TaskRows>> tasks =
      printer.ok() ? read_task_rows(session, rows) : printer.status();
  if (!tasks.ok()) return complain(std::string(tasks.status().message()));
  each_page_of_tasks(*tasks, "", facts, [&](const std::vector<JobRow>& page) {
    printer->add(content(page, printer->version()));
  });
  printer->finish();
  return 0;
}

int print_sinfo_json(cli::Session& session, const Given& given, const std::vector<HostRow>& rows,
                     const std::vector<Column<HostRow>>& columns) {
  std::vector<HostRow> groups;
  if (given.has("Node")) {
    const auto has_host = [](const HostRow& row) { return !row.hosts.empty(); };
    std::copy_if(rows.begin(), rows.end(), std::back_inserter(groups), has_host);
  } else {
    groups = groups_of_equal_hosts(rows, columns, given.has("exact"));
  }
  return print_json(session, given, "sinfo", [&](int version) -> absl::StatusOr<json::Content> {
    ASSIGN_OR_RETURN(const auto all, cli::read_possible_hosts(session));
    return json::node_groups_content(groups, all, version);
  });
}

}  // namespace xce::slurm

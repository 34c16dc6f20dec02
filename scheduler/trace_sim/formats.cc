#include "scheduler/trace_sim/formats.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "scheduler/trace_sim/csv_traces.h"
#include "scheduler/trace_sim/json_traces.h"
#include "scheduler/trace_sim/swf.h"
#include "submission/native/delimited_text.h"

namespace xce::sched {
namespace {

enum class Format : uint8_t { kSwf, kCsv, kJson };

// As UTF-8 with \n. Bytes that are not text stay as they are, for the parser to refuse.
std::string decoded(std::string_view bytes) {
  return cli::decode_text("", bytes).value_or(std::string(bytes));
}

Format format_of(std::string_view text) {
  const size_t at = text.find_first_not_of(" \t\n");
  if (at == std::string_view::npos) return Format::kSwf;
  const char first = text[at];
  if (first == '{' || first == '[') return Format::kJson;
  const std::string_view line = text.substr(at, text.find('\n', at) - at);
  const bool header = (absl::ascii_isalpha(first) || first == '"') &&
                      line.find_first_of(",;\t") != std::string_view::npos;
  return header ? Format::kCsv : Format::kSwf;
}

absl::Status bad_file(const std::string& file, const std::string& cause) {
  return absl::InvalidArgumentError(absl::StrCat(file, ": ", cause));
}

absl::Status check_uncompressed_file(std::string_view bytes, const std::string& file) {
  const absl::Status status = cli::check_not_compressed(bytes);
  if (status.ok()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(file, " ", status.message()));
}

}  // namespace

absl::StatusOr<Trace> parse_trace(std::string_view bytes, const std::string& file) {
  if (absl::Status status = check_uncompressed_file(bytes, file); !status.ok()) return status;
  const std::string text = decoded(bytes);
  const Format format = format_of(text);
  if (format == Format::kSwf) return parse_swf(text, file);
  absl::StatusOr<Trace> trace =
      format == Format::kJson ? parse_history(text, file) : parse_csv_jobs(text, file);
  if (!trace.ok()) return trace;
  if (trace->jobs.empty()) return bad_file(file, "the trace contains no job that has run");
  std::stable_sort(trace->jobs.begin(), trace->jobs.end(),
                   [](const TraceJob& a, const TraceJob& b) { return a.submit_s < b.submit_s; });
  return trace;
}

absl::StatusOr<std::vector<TraceHost>> parse_trace_hosts(std::string_view bytes,
                                                         const std::string& file,
                                                         std::vector<std::string>* warnings) {
  if (absl::Status status = check_uncompressed_file(bytes, file); !status.ok()) return status;
  const std::string text = decoded(bytes);
  const Format format = format_of(text);
  absl::StatusOr<std::vector<TraceHost>> hosts = format == Format::kJson
                                                     ? parse_json_hosts(text, file)
                                                     : parse_csv_hosts(text, file, warnings);
  if (!hosts.ok()) return hosts;
  if (hosts->empty() || hosts->size() > kMaxSimulatedHosts) {
    return bad_file(file, absl::StrCat("expected from 1 to ", kMaxSimulatedHosts, " hosts"));
  }
  std::set<std::string_view> names;
  for (const TraceHost& host : *hosts) {
    if (host.name.empty() || !names.insert(host.name).second) {
      return bad_file(file, absl::StrCat("the host name '", host.name, "' is empty or repeated"));
    }
  }
  return hosts;
}

}  // namespace xce::sched

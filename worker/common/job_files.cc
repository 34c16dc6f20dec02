#include "worker/common/job_files.h"

#include <algorithm>
#include <charconv>

#include "model/wire/codec.h"
#include "worker/common/record.h"
#include "worker/common/release_0_1.h"

namespace xce::worker {
namespace {

constexpr size_t kMostDigits = 10;

// A name as part of a file name: it must not lead elsewhere.
std::string one_component(std::string name) {
  for (char& c : name) {
    if (c == '/' || c == '\0') c = '_';
  }
  return name;
}

std::string padded(uint64_t number, size_t digits) {
  std::string text = std::to_string(number);
  return text.size() < digits ? std::string(digits - text.size(), '0') + text : text;
}

Record record_of(AttemptName name) {
  Record r;
  r.add("job", name.job);
  r.add("attempt", name.attempt);
  return r;
}

#define XCE_ADD(member) r.add(#member, from.member);
#define XCE_GET(member) r.get(#member, &to.member);

}  // namespace

std::string encode_spec(const ShepherdSpec& from) {
  Record r;
  r.add("job", wire::encode_job(from.job));
  XCE_SHEPHERD_SPEC_FIELDS(XCE_ADD)
  return r.encode();
}

bool decode_spec(std::string_view bytes, ShepherdSpec* spec) {
  std::vector<Record> records;
  decode_records(bytes, &records);
  if (records.size() != 1) return false;
  const Record& r = records.front();
  if (is_spec_of_0_1(r)) {
    *spec = spec_of_0_1(r);
    return spec->job.id != 0;
  }
  ShepherdSpec& to = *spec;
  XCE_SHEPHERD_SPEC_FIELDS(XCE_GET)
  try {
    to.job = wire::decode_job(r.text("job"));
  } catch (const wire::CodecError&) {
    return false;
  }
  return to.job.id != 0;
}

std::string encode_started(AttemptName name, const StatusStarted& from) {
  Record r = record_of(name);
  r.add("kind", "started");
  XCE_STATUS_STARTED_FIELDS(XCE_ADD)
  return r.encode();
}

std::string encode_exit(AttemptName name, const StatusExit& from) {
  Record r = record_of(name);
  r.add("kind", "exit");
  XCE_STATUS_EXIT_FIELDS(XCE_ADD)
  return r.encode();
}

std::string encode_stopping(AttemptName name, const StatusStopping& from) {
  Record r = record_of(name);
  r.add("kind", "stopping");
  XCE_STATUS_STOPPING_FIELDS(XCE_ADD)
  return r.encode();
}

std::string encode_change(AttemptName name, const StatusChange& change) {
  Record r = record_of(name);
  r.add("kind", change.suspended ? "suspended" : "resumed");
  r.add("time_ms", change.time_ms);
  return r.encode();
}

std::string encode_lease_pauses(AttemptName name, uint32_t total_s) {
  Record r = record_of(name);
  r.add("kind", "lease_pauses");
  r.add("total_s", total_s);
  return r.encode();
}

Status decode_status(AttemptName name, std::string_view bytes) {
  std::vector<Record> records;
  decode_records(bytes, &records);
  Status status;
  for (const Record& r : records) {
    if (r.unsigned_number("job") != name.job || r.unsigned_number("attempt") != name.attempt)
      continue;
    const std::string_view kind = r.text("kind");
    if (kind == "started") {
      StatusStarted& to = status.started.emplace();
      XCE_STATUS_STARTED_FIELDS(XCE_GET)
    } else if (kind == "suspended" || kind == "resumed") {
      status.changes.push_back({kind == "suspended", r.number("time_ms")});
    } else if (kind == "stopping") {
      StatusStopping& to = status.stops.emplace_back();
      XCE_STATUS_STOPPING_FIELDS(XCE_GET)
    } else if (kind == "lease_pauses") {
      r.get("total_s", &status.lease_paused_s);
    } else if (kind == "exit") {
      StatusExit& to = status.exit.emplace();
      XCE_STATUS_EXIT_FIELDS(XCE_GET)
    }
  }
  return status;
}

std::vector<std::string> hosts_of(const Job& job) {
  if (job.spec.step != nullptr) return job.spec.step->hosts;
  return job.allocs.hosts();
}

std::string output_path(const Job& job, std::string_view pattern) {
  const Step* const step = job.spec.step.get();
  // A step has its job's array ID and index, and must not share that job's file.
  if (pattern.empty()) pattern = job.array_id != 0 && !step ? "xce-%A_%a.out" : "xce-%j.out";
  std::string path;
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] != '%' || i + 1 == pattern.size()) {
      path.push_back(pattern[i]);
      continue;
    }
    const size_t begin = i;
    size_t digits = 0;
    while (i + 2 < pattern.size() && pattern[i + 1] >= '0' && pattern[i + 1] <= '9')
      digits = std::min<size_t>(digits * 10 + (pattern[++i] - '0'), kMostDigits);
    const char letter = pattern[++i];
    if (job.spec.options->slurm && (letter == 'b' || letter == 'r')) {
      path += padded(letter == 'b' ? job.array_index % 10 : job.starts, digits);
      continue;
    }
    switch (letter) {
      case 'j': path += padded(job.id, digits); break;
      case 'A': path += padded(job.array_id != 0 ? job.array_id : job.id, digits); break;
      case 'a': path += padded(job.array_index, digits); break;
      case 'J':
        path += padded(step ? step->job : job.id, digits);
        if (step) path += "." + std::to_string(step->number);
        break;
      case 's': path += step ? padded(step->number, digits) : "batch"; break;
      case 'n':
      case 't': path += padded(0, digits); break;
      case 'N': path += job.allocs.empty() ? "" : one_component(job.allocs.front().host); break;
      case 'x': path += one_component(job.spec.name); break;
      case 'u': path += one_component(job.spec.user); break;
      case '%': path.push_back('%'); break;
      default:  // not ours: leave it as it was written
        path += pattern.substr(begin, i + 1 - begin);
    }
  }
  if (!path.empty() && path.front() == '/') return path;
  const std::string& dir = job.spec.work_dir;
  return dir + (!dir.empty() && dir.back() == '/' ? "" : "/") + path;
}

std::string dir_name(uint64_t job, uint32_t attempt) {
  return std::to_string(job) + "." + std::to_string(attempt);
}

bool parse_dir_name(std::string_view name, uint64_t* job, uint32_t* attempt) {
  const size_t dot = name.find('.');
  if (dot == std::string_view::npos || dot == 0 || dot + 1 == name.size()) return false;
  const char* end = name.data() + name.size();
  auto first = std::from_chars(name.data(), name.data() + dot, *job);
  auto second = std::from_chars(name.data() + dot + 1, end, *attempt);
  return first.ec == std::errc() && first.ptr == name.data() + dot && second.ec == std::errc() &&
         second.ptr == end;
}

}  // namespace xce::worker

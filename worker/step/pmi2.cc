#include "worker/step/pmi2.h"

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "worker/step/pmi.h"

namespace xce::worker {
namespace {

using Pmi2Fields = std::map<std::string, std::string>;

constexpr size_t kLengthBytes = 6;
constexpr size_t kClientValueBytes = 1024;       // the size of a client's buffer
constexpr size_t kMaxStoredRequestBytes = 8192;  // enough for two values made of semicolons
constexpr char kSucceeded[] = "rc=0;";

std::string with_length(const std::string& fields) {
  std::string length = std::to_string(fields.size());
  length.resize(kLengthBytes, ' ');
  return length + fields;
}

Pmi2Fields parse_fields(std::string_view message) {
  Pmi2Fields fields;
  for (size_t at = kLengthBytes; at < message.size();) {
    const size_t equals = message.find('=', at);
    size_t end = message.find(';', equals);
    while (end != std::string_view::npos && message.substr(end, 2) == ";;")
      end = message.find(';', end + 2);
    if (end == std::string_view::npos) break;
    fields.emplace(message.substr(at, equals - at), message.substr(equals + 1, end - equals - 1));
    at = end + 1;
  }
  return fields;
}

std::string field_of(const Pmi2Fields& fields, const std::string& name) {
  const auto found = fields.find(name);
  return found == fields.end() ? "" : found->second;
}

bool is_true(const Pmi2Fields& fields, const std::string& name) {
  return absl::AsciiStrToUpper(field_of(fields, name)) == "TRUE";
}

// A client with threads matches replies to requests by "thrid".
Pmi2::Reply reply_to(uint32_t rank, const Pmi2Fields& request, const std::string& fields) {
  const std::string thread = field_of(request, "thrid");
  return {rank, with_length(absl::StrCat("cmd=", field_of(request, "cmd"), "-response;",
                                         thread.empty() ? "" : "thrid=" + thread + ";", fields))};
}

std::string look_up(const Pmi2Fields& values, const std::string& key) {
  const auto found = values.find(key);
  if (found == values.end()) return "rc=0;found=FALSE;";
  return absl::StrCat("rc=0;found=TRUE;value=", found->second, ";");
}

}  // namespace

bool is_pmi2(std::string_view input) {
  return !input.empty() && (input.front() == ' ' || absl::ascii_isdigit(input.front()));
}

std::optional<std::string_view> take_pmi_message(std::string_view* input) {
  const std::string_view all = *input;
  uint32_t length = 0;
  if (is_pmi2(all) && absl::SimpleAtoi(std::string(all.substr(0, kLengthBytes)), &length)) {
    if (all.size() < kLengthBytes + length) return std::nullopt;
    input->remove_prefix(kLengthBytes + length);
    return all.substr(0, kLengthBytes + length);
  }
  const size_t end = all.find('\n');
  if (end == std::string_view::npos) return std::nullopt;
  input->remove_prefix(end + 1);
  return all.substr(0, end);
}

std::optional<stream::MpiPhase> phase_after(std::string_view message) {
  const std::string command = is_pmi2(message) ? "cmd=" + field_of(parse_fields(message), "cmd")
                                               : std::string(message.substr(0, message.find(' ')));
  if (command == "cmd=init") return stream::MpiPhase::kInitialized;
  if (command == "cmd=finalize") return stream::MpiPhase::kFinalized;
  return std::nullopt;
}

Pmi2::Pmi2(std::string name, uint32_t size, const std::string& mapping)
    : name_(std::move(name)), size_(size) {
  job_attributes_["universeSize"] = std::to_string(size);
  if (mapping.size() < kClientValueBytes)
    values_["PMI_process_mapping"] = job_attributes_["PMI_process_mapping"] = mapping;
}

Pmi2::Replies Pmi2::answer(uint32_t rank, std::string_view message) {
  const Fields request = parse_fields(message);
  const std::string command = field_of(request, "cmd");
  const std::string key = field_of(request, "key");
  const bool waits =
      command == "info-getnodeattr" && is_true(request, "wait") && host_attributes_.count(key) == 0;
  const bool stored =
      waits || command == "kvs-put" || command == "info-putnodeattr" || command == "ring";
  if (stored && !admit(message)) return {reply_to(rank, request, "rc=-1;errmsg=too much data;")};
  Replies replies;
  if (waits) {
    readers_.emplace(key, std::pair(rank, request));
  } else if (command == "kvs-put") {
    values_[key] = field_of(request, "value");
    part_ += message;
    replies.push_back(reply_to(rank, request, kSucceeded));
  } else if (command == "info-putnodeattr") {
    host_attributes_[key] = field_of(request, "value");
    replies = wake_readers(key);
    replies.push_back(reply_to(rank, request, kSucceeded));
  } else if (command == "kvs-fence") {
    at_barrier_[rank] = request;
  } else if (command == "ring") {
    at_barrier_[rank] = request;
    part_ += with_length(absl::StrCat("left", rank, "=", field_of(request, "ring-left"), ";right",
                                      rank, "=", field_of(request, "ring-right"), ";"));
  } else if (command == "abort") {
    aborted_ = aborted_ || is_true(request, "isworld");
  } else {
    replies.push_back(reply_to(rank, request, query(rank, request)));
  }
  return replies;
}

bool Pmi2::admit(std::string_view message) {
  if (message.size() > kMaxStoredRequestBytes) return false;
  stored_bytes_ += message.size();
  return stored_bytes_ <= kMaxPmiBytes;
}

Pmi2::Replies Pmi2::wake_readers(const std::string& key) {
  Replies replies;
  while (const auto reader = readers_.extract(key)) {
    const auto& [rank, request] = reader.mapped();
    replies.push_back(reply_to(rank, request, look_up(host_attributes_, key)));
  }
  return replies;
}

std::string Pmi2::query(uint32_t rank, const Fields& request) const {
  const std::string command = field_of(request, "cmd");
  const std::string key = field_of(request, "key");
  if (command == "fullinit") {
    return absl::StrCat("rc=0;pmi-version=2;pmi-subversion=0;rank=", rank, ";size=", size_,
                        ";appnum=0;debugged=FALSE;pmiverbose=FALSE;");
  }
  if (command == "job-getid") return absl::StrCat("rc=0;jobid=", name_, ";");
  if (command == "kvs-get") return look_up(values_, key);
  if (command == "info-getnodeattr") return look_up(host_attributes_, key);
  if (command == "info-getjobattr") return look_up(job_attributes_, key);
  return command == "finalize" ? kSucceeded : "rc=-1;errmsg=not supported by XCE;";
}

Pmi2::Replies Pmi2::open_barrier(std::string_view parts) {
  Fields ring;  // "left3" is the value of rank 3 for its left neighbor
  while (const auto message = take_pmi_message(&parts)) {
    Fields fields = parse_fields(*message);
    if (field_of(fields, "cmd") == "kvs-put") {
      values_[fields["key"]] = fields["value"];
    } else {
      ring.merge(fields);
    }
  }
  Replies replies;
  for (const auto& [rank, request] : std::exchange(at_barrier_, {})) {
    std::string fields = kSucceeded;
    if (field_of(request, "cmd") == "ring") {
      const std::string left = field_of(ring, absl::StrCat("right", (rank + size_ - 1) % size_));
      const std::string right = field_of(ring, absl::StrCat("left", (rank + 1) % size_));
      absl::StrAppend(&fields, "ring-count=", rank, ";ring-left=", left, ";ring-right=", right,
                      ";");
    }
    replies.push_back(reply_to(rank, request, fields));
  }
  return replies;
}

}  // namespace xce::worker

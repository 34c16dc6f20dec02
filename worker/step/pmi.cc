#include "worker/step/pmi.h"

#include <cstdlib>

#include "absl/strings/str_cat.h"

namespace xce::worker {
namespace {

using absl::StrCat;

constexpr size_t kMaxKey = 256, kMaxValue = 1024;  // as clients are told

// The value of "name=" in "cmd=put kvsname=a key=b value=c d". Only a last value has blanks.
std::string_view field(std::string_view line, std::string_view name) {
  for (size_t at = 0; at < line.size();) {
    const std::string_view rest = line.substr(at);
    if (rest.substr(0, name.size()) == name && rest.substr(name.size(), 1) == "=") {
      const std::string_view value = rest.substr(name.size() + 1);
      return name == "value" ? value : value.substr(0, value.find(' '));
    }
    const size_t blank = rest.find(' ');
    if (blank == std::string_view::npos) break;
    at += blank + 1;
  }
  return {};
}

}  // namespace

Pmi::Pmi(std::string name, uint32_t size, std::string_view mapping)
    : name_(std::move(name)), size_(size) {
  // Without it tasks compare the names of their hosts.
  if (mapping.size() < kMaxValue) values_["PMI_process_mapping"] = std::string(mapping);
}

std::string Pmi::answer(std::string_view line) {
  const std::string_view command = field(line, "cmd");
  if (command == "init" && field(line, "pmi_version") == "2")  // continues in pmi2.h
    return "cmd=response_to_init pmi_version=2 pmi_subversion=0 rc=0\n";
  if (command == "init") return "cmd=response_to_init pmi_version=1 pmi_subversion=1 rc=0\n";
  if (command == "get_maxes")
    return StrCat("cmd=maxes rc=0 kvsname_max=256 keylen_max=", kMaxKey, " vallen_max=", kMaxValue,
                  "\n");
  if (command == "get_appnum") return "cmd=appnum rc=0 appnum=0\n";
  if (command == "get_universe_size") return StrCat("cmd=universe_size rc=0 size=", size_, "\n");
  if (command == "get_my_kvsname") return StrCat("cmd=my_kvsname rc=0 kvsname=", name_, "\n");
  if (command == "put") {
    const std::string_view key = field(line, "key"), value = field(line, "value");
    bytes_ += key.size() + value.size();
    if (key.empty() || key.size() > kMaxKey || value.size() > kMaxValue || bytes_ > kMaxPmiBytes)
      return "cmd=put_result rc=-1 msg=too_long\n";
    values_[std::string(key)] = std::string(value);
    part_ += std::string(key) + " " + std::string(value) + "\n";
    return "cmd=put_result rc=0 msg=success\n";
  }
  if (command == "get") {
    const auto found = values_.find(field(line, "key"));
    if (found == values_.end()) return "cmd=get_result rc=-1 msg=key_not_found value=unknown\n";
    return StrCat("cmd=get_result rc=0 msg=success value=", found->second, "\n");
  }
  if (command == "barrier_in") {
    ++at_barrier_;
    return "";
  }
  if (command == "finalize") return "cmd=finalize_ack rc=0\n";
  if (command == "abort") {
    aborted_ = std::atoi(std::string(field(line, "exitcode")).c_str());
    return "";
  }
  for (const char* name : {"publish", "unpublish", "lookup"})
    if (command == StrCat(name, "_name")) return StrCat("cmd=", name, "_result rc=1 info=no\n");
  // The last line of a request for more tasks.
  return line == "endcmd" ? "cmd=spawn_result rc=-1 msg=not_supported\n" : "";
}

std::string Pmi::take_part() { return std::exchange(part_, ""); }

void Pmi::open_barrier(std::string_view parts) {
  for (size_t end; (end = parts.find('\n')) != std::string_view::npos;) {
    const std::string_view line = parts.substr(0, end);
    const size_t blank = line.find(' ');
    if (blank != std::string_view::npos)
      values_[std::string(line.substr(0, blank))] = std::string(line.substr(blank + 1));
    parts.remove_prefix(end + 1);
  }
  at_barrier_ = 0;
}

}  // namespace xce::worker

#include "submission/hetjob/step_parts.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "model/types/host_names.h"

namespace xce::hetjob {
namespace {

// An entry is "XCE_STEP_PART_<part>_<unique number>=<kind><text>".
constexpr std::string_view kPackedPrefix = "XCE_STEP_PART_";
enum PackedKind : char { kOption = 'o', kWord = 'c', kVariable = 'e', kDirectory = 'd' };

std::string prefix_of_part(size_t part) {
  return std::string(kPackedPrefix) + std::to_string(part) + "_";
}

bool is_packed_entry(std::string_view entry) {
  return entry.substr(0, kPackedPrefix.size()) == kPackedPrefix;
}

}  // namespace

std::vector<std::string> pack_step_parts(const std::vector<StepPart>& parts) {
  std::map<std::string_view, size_t> owners;  // how many parts have the entry
  for (const StepPart& part : parts)
    for (const std::string_view entry :
         std::set<std::string_view>(part.env.begin(), part.env.end()))
      ++owners[entry];
  std::vector<std::string> env;
  for (size_t number = 0; number < parts.size(); ++number) {
    const StepPart& part = parts[number];
    const auto pack = [&](PackedKind kind, const std::string& text) {
      env.push_back(prefix_of_part(number) + std::to_string(env.size()) + "=" +
                    static_cast<char>(kind) + text);
    };
    for (const std::string& entry : part.env) {
      if (owners[entry] != parts.size() || is_packed_entry(entry))
        pack(kVariable, entry);
      else if (number == 0)
        env.push_back(entry);
    }
    for (const std::string& option : part.options) pack(kOption, option);
    for (const std::string& word : part.command) pack(kWord, word);
    pack(kDirectory, part.work_dir);
  }
  return env;
}

std::optional<size_t> step_part_on(const Step& step, const std::string& host) {
  for (size_t part = 0; part < step.part_hosts.size(); ++part) {
    const absl::StatusOr<HostNames> hosts = HostNames::parse(step.part_hosts[part]);
    if (hosts.ok() && hosts->contains(host)) return part;
  }
  return std::nullopt;
}

void unpack_step_part(size_t part, std::vector<std::string>* args, std::vector<std::string>* env,
                      std::string* work_dir) {
  const std::string own = prefix_of_part(part);
  std::vector<std::string> command = {"--"};
  args->erase(std::find(args->begin(), args->end(), "--"), args->end());
  for (std::string& entry : std::exchange(*env, {})) {
    if (!is_packed_entry(entry)) {
      env->push_back(std::move(entry));
      continue;
    }
    const size_t equals = entry.find('=');
    if (entry.compare(0, own.size(), own) != 0 || equals >= entry.size() - 1) continue;
    std::string text = entry.substr(equals + 2);
    switch (entry[equals + 1]) {
      case kOption: args->push_back(std::move(text)); break;
      case kWord: command.push_back(std::move(text)); break;
      case kVariable: env->push_back(std::move(text)); break;
      case kDirectory: *work_dir = std::move(text); break;
      default: break;
    }
  }
  args->insert(args->end(), command.begin(), command.end());
}

}  // namespace xce::hetjob

#include "e2e/features/formats/answers.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "e2e/framework/run.h"
#include "common/base/json_parse.h"

namespace xce::formats {

nlohmann::json answers(const std::string& masters) {
  nlohmann::json all;
  const auto ask = [&](const std::string& command) {
    std::vector<std::string> args = absl::StrSplit(command, ' ');
    args.emplace_back("--json");
    const e2e::Finished told = e2e::run("cli/xce", args, {"XCE_MASTERS=" + masters});
    all[command] = try_parse_json<nlohmann::json>(told.out);
    if (all[command].is_discarded()) all[command] = told.err;
  };
  for (const char* command :
       {"jobs --all", "history --limit 0", "hosts", "queues", "reservation list", "limits *",
        "account show", "qos show", "license show"})
    ask(command);
  const nlohmann::json jobs = all["jobs --all"];
  if (jobs.is_object())
    for (const nlohmann::json& job : jobs["jobs"]) ask(absl::StrCat("job ", job["id"].dump()));
  return all;
}

std::string difference(const nlohmann::json& before, const nlohmann::json& now) {
  if (before.is_object() && now.is_object()) {
    for (const auto& [name, value] : before.items()) {
      if (!now.contains(name)) return name + " is gone";
      // A migration is a change of the record.
      if (name == "modify_index" && now[name] > value) continue;
      const std::string found = difference(value, now[name]);
      if (!found.empty()) return absl::StrCat(name, " / ", found);
    }
    return "";
  }
  if (before.is_array() && now.is_array() && before.size() == now.size()) {
    for (size_t i = 0; i < before.size(); ++i) {
      const std::string found = difference(before[i], now[i]);
      if (!found.empty()) return absl::StrCat(i, " / ", found);
    }
    return "";
  }
  return before == now ? "" : absl::StrCat("was ", before.dump(), ", is ", now.dump());
}

}  // namespace xce::formats

#include "worker/container/container_binds.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace xce::worker {
namespace {

using Strings = std::vector<std::string>;

// The name and the value of NAME=VALUE, without the spaces around them.
std::pair<std::string, std::string> name_and_value(const std::string& text) {
  std::pair<std::string, std::string> parts = absl::StrSplit(text, absl::MaxSplits('=', 1));
  absl::StripAsciiWhitespace(&parts.first);
  absl::StripAsciiWhitespace(&parts.second);
  return parts;
}

bool is_variable(const std::string& entry, const std::string& suffix) {
  return absl::StartsWith(entry, "APPTAINER_" + suffix + "=") ||
         absl::StartsWith(entry, "SINGULARITY_" + suffix + "=");
}

bool lists_binds(const std::string& entry) {
  return is_variable(entry, "BIND") || is_variable(entry, "BINDPATH");
}

bool selects_part_of_image(const std::string& option) {
  return absl::StartsWith(option, "image-src=") || absl::StartsWith(option, "id=");
}

void add_bind(SiteBind bind, std::vector<SiteBind>* binds) {
  if (bind.target.empty()) bind.target = bind.source;
  if (absl::StartsWith(bind.target, "/")) binds->push_back(std::move(bind));
}

// SOURCE[:TARGET[:OPTION,...]],...
void add_bind_list(const std::string& list, std::vector<SiteBind>* binds) {
  for (std::string& item : Strings(absl::StrSplit(list, ','))) {
    absl::StripAsciiWhitespace(&item);
    const Strings fields = absl::StrSplit(item, ':');
    add_bind({fields[0], fields.size() > 1 ? fields[1] : ""}, binds);
    if (selects_part_of_image(fields.back()) && !binds->empty()) binds->back().from_image = true;
  }
}

// One mount per line: type=bind,source=SOURCE,destination=TARGET
void add_mount_lines(const std::string& lines, std::vector<SiteBind>* binds) {
  for (const std::string& line : Strings(absl::StrSplit(lines, '\n'))) {
    SiteBind bind;
    for (const auto field : absl::StrSplit(line, ',')) {
      const auto [key, value] =
          name_and_value(std::string(absl::StripSuffix(absl::StripPrefix(field, "\""), "\"")));
      if (key == "source" || key == "src") bind.source = value;
      if (key == "destination" || key == "dst" || key == "target") bind.target = value;
      if (selects_part_of_image(key + "=")) bind.from_image = true;
    }
    add_bind(std::move(bind), binds);
  }
}

}  // namespace

std::vector<SiteBind> site_binds(const std::string& settings, const Strings& env) {
  std::vector<SiteBind> binds;
  for (const std::string& line : Strings(absl::StrSplit(settings, '\n')))
    if (const auto [name, value] = name_and_value(line); name == "bind path")
      add_bind_list(value, &binds);
  for (const std::string& entry : env) {
    if (lists_binds(entry)) add_bind_list(name_and_value(entry).second, &binds);
    if (is_variable(entry, "MOUNT")) add_mount_lines(name_and_value(entry).second, &binds);
  }
  return binds;
}

Strings without_bind_variables(const Strings& env) {
  Strings others;
  for (const std::string& entry : env)
    if (!lists_binds(entry) && !is_variable(entry, "MOUNT")) others.push_back(entry);
  return others;
}

}  // namespace xce::worker

#include "submission/slurm/release.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "model/text/words.h"

namespace xce::slurm {
namespace {

struct KnownRelease {
  Release release;
  int micro;
};
constexpr KnownRelease kKnownReleases[] = {
    {{24, 11}, 5}, {{25, 5}, 5}, {{25, 11}, 2}, {{26, 5}, 5}, {{26, 11}, 2}};

}  // namespace

int micro_version(const Release& release) {
  for (const KnownRelease& known : kKnownReleases)
    if (known.release.number() == release.number()) return known.micro;
  return 0;
}

std::string release_name(const Release& release) {
  return absl::StrCat(release.year, ".", absl::Dec(release.month, absl::kZeroPad2));
}

std::string version_text(const Release& release) {
  return absl::StrCat(release_name(release), ".", micro_version(release));
}

absl::StatusOr<Release> release_named(std::string_view name) {
  constexpr size_t kShownBytes = 40;
  std::string names;
  for (const KnownRelease& known : kKnownReleases) {
    if (name == release_name(known.release)) return known.release;
    absl::StrAppend(&names, names.empty() ? "" : ", ", release_name(known.release));
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "invalid Slurm release '", cli::printable(std::string(name.substr(0, kShownBytes))),
      "'; expected one of ", names));
}

std::optional<Release> nearest_release(std::string_view version) {
  Release given;
  if (version.size() < 5 || version[2] != '.' ||
      !absl::SimpleAtoi(std::string(version.substr(0, 2)), &given.year) ||
      !absl::SimpleAtoi(std::string(version.substr(3, 2)), &given.month))
    return std::nullopt;
  Release nearest;
  for (const KnownRelease& known : kKnownReleases)
    if (known.release.number() <= given.number()) nearest = known.release;
  return nearest;
}

Release release_of_setting(std::string_view stored) {
  return nearest_release(stored).value_or(Release());
}

}  // namespace xce::slurm

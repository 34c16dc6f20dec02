#include "e2e/sim/planning/site_text.h"

#include <string_view>
#include <type_traits>
#include <vector>

#include "absl/strings/str_cat.h"
#include "model/types/fields.h"

namespace xce::planning {
namespace {

template <typename T>
std::string text_of(const T& value);

template <typename T>
std::string text_of(const std::vector<T>& values) {
  std::string text;
  for (const T& value : values) absl::StrAppend(&text, text.empty() ? "" : ",", text_of(value));
  return text;
}

template <typename T>
std::string text_of(const Rare<T>& value) {
  return text_of(value.get());
}

template <typename T>
std::string text_of(const T& value) {
  if constexpr (std::is_same_v<T, std::string>) {
    return value;
  } else if constexpr (std::is_integral_v<T>) {
    const auto number = static_cast<int64_t>(value);
    if (number >= kBeginningMs) return absl::StrCat((number - kBeginningMs) / 1000, "s");
    return number == 0 ? "" : absl::StrCat(number);
  } else if constexpr (is_listed<T>::value) {
    std::string text;
    each_field(value, [&text](const char* name, const auto& field) {
      if (const std::string part = text_of(field); !part.empty())
        absl::StrAppend(&text, text.empty() ? "" : " ", name, "=", part);
    });
    return text.empty() ? "" : "{" + text + "}";
  } else {
    return "";
  }
}

}  // namespace

std::string site_text(const Site& site) {
  const SiteOrder& order = site.order;
  constexpr const char* kModes[] = {"none", "easy", "shortest", "conservative"};
  std::string text = absl::StrCat(
      "backfill=", kModes[order.backfill], " fair_share=", order.fair_share,
      " smallest_first=", order.smallest_first, " weights=", order.has_weights(),
      " overdue_after_s=", order.overdue_after_s, " restart=", text_of(site.restart_ms),
      " interrupts=", site.interrupts_sweeps, " tight_bounds=", site.has_tight_bounds, "\n");
  const auto add = [&text](const auto& records) {
    for (const auto& record : records) absl::StrAppend(&text, text_of(record), "\n");
  };
  add(site.hosts);
  add(site.queues);
  add(site.policies);
  add(site.reservations);
  for (const HostWeight& one : site.weights)
    absl::StrAppend(&text, "weight of ", one.hosts, " ", one.weight, "\n");
  constexpr const char* kChanges[] = {" is drained", " resumes", " fails", " joins"};
  for (const HostChange& change : site.host_changes)
    absl::StrAppend(&text, site.hosts[change.host].name, kChanges[change.kind], " at ",
                    text_of(change.time_ms), "\n");
  for (const TimeChange& change : site.time_changes)
    absl::StrAppend(&text, "change at ", text_of(change.time_ms), " ", text_of(change.queue), "\n");
  for (size_t i = 0; i < site.jobs.size(); ++i)
    absl::StrAppend(&text, "submission ", i, " at ", text_of(site.jobs[i].submit_ms), " ",
                    text_of(site.jobs[i].spec), "\n");
  return text;
}

std::string line_text(const std::vector<LineEntry>& line) {
  std::string text = "  line:";
  for (const LineEntry& entry : line) absl::StrAppend(&text, " ", entry.id, "/", entry.queue);
  return text + "\n";
}

std::string placement_text(const Placement& placement) { return text_of(placement); }

std::string places_text(const Places& places) {
  const auto time = [](int64_t ms) { return ms == kNoTime ? "never" : text_of(ms); };
  std::string text;
  for (const SetAside& place : places) {
    absl::StrAppend(&text, place.is_firm ? "  claim" : "  place", " of job ", place.job, " in ",
                    place.queue, " from ", time(place.from_ms), " until ", time(place.end_ms),
                    place.is_exclusive ? " exclusive " : " ", text_of(place.share), "\n");
  }
  return text;
}

std::string exemptions_text(const Exemptions& exemptions) {
  std::string text;
  for (size_t i = 0; i < exemptions.size(); ++i)
    absl::StrAppend(&text, exemptions[i], " checks left out: ", kExemptionTexts[i], "\n");
  return text;
}

}  // namespace xce::planning

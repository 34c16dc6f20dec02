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

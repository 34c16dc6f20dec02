#include "e2e/sim/planning/site_file.h"

#include <map>
#include <memory>
#include <type_traits>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "model/types/fields.h"

namespace xce::planning {
namespace {

using Fields = std::vector<std::pair<std::string, std::string>>;  // paths with their values

template <typename T, typename... Others>
constexpr bool is_among = (std::is_same_v<T, Others> || ...);
template <typename T>
constexpr bool is_record =
    is_listed<T>::value || is_among<T, Site, SiteOrder, SiteJob, TimeChange, HostChange>;
template <typename T>
constexpr bool is_scalar =
    std::is_integral_v<T> || std::is_enum_v<T> || std::is_same_v<T, std::string>;

// Calls visit(name, member). The fields of a member without a name count as those of the record.
template <typename T, typename Visit>
void each_member(const T& of, const Visit& visit) {
#define XCE_MEMBER(name) visit(#name, of.name)
  if constexpr (std::is_same_v<T, Site>) {
    visit("", of.order);
    XCE_MEMBER(restart_ms), XCE_MEMBER(interrupts_passes);
    XCE_MEMBER(awaits_rounds), XCE_MEMBER(is_large), XCE_MEMBER(is_predictable);
    XCE_MEMBER(reverses_hosts), XCE_MEMBER(has_dry_runs), XCE_MEMBER(follows_suggestions);
  } else if constexpr (std::is_same_v<T, SiteOrder>) {
    XCE_MEMBER(backfill), XCE_MEMBER(fair_share), XCE_MEMBER(smallest_first);
    XCE_MEMBER(overdue_after_s), XCE_MEMBER(age_weight), XCE_MEMBER(qos_weight);
    XCE_MEMBER(size_weight), XCE_MEMBER(fair_share_weight), XCE_MEMBER(max_age_s);
    XCE_MEMBER(half_life_ms);
  } else if constexpr (std::is_same_v<T, SiteJob>) {
    visit("at", of.submit_ms);
    XCE_MEMBER(release_ms), XCE_MEMBER(run_ms), XCE_MEMBER(unlimit_ms);
    visit("", of.spec);
  } else if constexpr (std::is_same_v<T, JobSpec>) {
    each_field(of, [&](absl::string_view name, const auto& member) {
      if (name != "uid" && name != "gid") visit(name == "options" ? "" : name, member);
    });
    XCE_MEMBER(array);
  } else if constexpr (std::is_same_v<T, Policy>) {
    XCE_MEMBER(kind), XCE_MEMBER(qos), XCE_MEMBER(license), XCE_MEMBER(pool);
    visit("", of.association);
  } else if constexpr (std::is_same_v<T, TimeChange>) {
    visit("at", of.time_ms);
    visit("", of.queue);
  } else if constexpr (std::is_same_v<T, HostChange>) {
    visit("at", of.time_ms);
    XCE_MEMBER(kind), XCE_MEMBER(host);
  } else {
    each_field(of, visit);
  }
#undef XCE_MEMBER
}

// Calls visit(keyword, list) for each list of records.
template <typename MaybeConstSite, typename Visit>
void each_list(MaybeConstSite& site, const Visit& visit) {
  visit("host", site.hosts);
  visit("weight", site.weights);
  visit("queue", site.queues);
  visit("policy", site.policies);
  visit("reservation", site.reservations);
  visit("host_change", site.host_changes);
  visit("time_change", site.time_changes);
  visit("job", site.jobs);
}

std::string path_to(const std::string& parent, absl::string_view name) {
  return absl::StrCat(parent, parent.empty() || name.empty() ? "" : ".", name);
}

template <typename T>
std::string scalar_text(const T& value) {
  if constexpr (std::is_same_v<T, std::string>) {
    return value;
  } else {
    const auto number = static_cast<int64_t>(value);
    return number < kBeginningMs ? absl::StrCat(number)
                                 : absl::StrCat((number - kBeginningMs) / 1000, "s");
  }
}

template <typename T>
Fields changed_fields(const std::string& path, const T& record);

template <typename T>
void write(const std::string& path, const T& value, Fields* out) {
  if constexpr (is_scalar<T>) {
    out->emplace_back(path, scalar_text(value));
  } else if constexpr (is_record<T>) {
    each_member(value, [&](absl::string_view name, const auto& member) {
      write(path_to(path, name), plain(member), out);
    });
  } else if constexpr (is_vector<T>::value) {
    std::vector<std::string> items;
    for (size_t i = 0; i < value.size(); ++i) {
      if constexpr (is_scalar<typename T::value_type>) {
        items.push_back(scalar_text(value[i]));
      } else {
        const std::string place = path_to(path, absl::StrCat(i));
        const Fields own = changed_fields(place, value[i]);
        if (own.empty()) out->emplace_back(place, "");
        out->insert(out->end(), own.begin(), own.end());
      }
    }
    if (!items.empty()) out->emplace_back(path, absl::StrJoin(items, ","));
  }
}

template <typename T>
Fields changed_fields(const std::string& path, const T& record) {
  Fields all, defaults, changed;
  write(path, record, &all);
  write(path, T(), &defaults);
  for (auto& field : all) {
    if (!absl::c_linear_search(defaults, field)) changed.push_back(std::move(field));
  }
  return changed;
}

template <typename T>
std::string line_of(const char* keyword, const T& record) {
  std::string line = keyword;
  for (const auto& [path, value] : changed_fields("", record)) {
    absl::StrAppend(&line, " ", path, "=", value);
  }
  return line + "\n";
}

// Reads the fields of one line.
class LineReader {
 public:
  explicit LineReader(absl::string_view fields) {
    for (const absl::string_view field : absl::StrSplit(fields, ' ', absl::SkipEmpty())) {
      unread_.insert(absl::StrSplit(field, absl::MaxSplits('=', 1)));
    }
  }

  template <typename T>
  void read(const std::string& path, Rare<T>* value) {
    if (!mentions(path)) return;
    T inner;
    read(path, &inner);
    *value = std::move(inner);
  }

  template <typename T>
  void read(const std::string& path, T* value) {
    if constexpr (is_scalar<T>) {
      if (const auto field = unread_.extract(path)) parse(path, field.mapped(), value);
    } else if constexpr (is_record<T>) {
      each_member(*value, [&](absl::string_view name, const auto& member) {
        // The lists of fields have only a const form.
        read(path_to(path, name), const_cast<std::decay_t<decltype(member)>*>(&member));
      });
    } else if constexpr (is_vector<T>::value) {
      read_list(path, value);
    }
  }

  // A field that is unknown or invalid, or "".
  std::string fault() const { return unread_.empty() ? invalid_ : unread_.begin()->first; }

 private:
  bool mentions(const std::string& path) const {
    const auto next = unread_.lower_bound(path);
    return next != unread_.end() && absl::StartsWith(next->first, path);
  }

  template <typename Item>
  void read_list(const std::string& path, std::vector<Item>* list) {
    if constexpr (is_scalar<Item>) {
      const auto field = unread_.extract(path);
      if (!field) return;
      for (const absl::string_view item : absl::StrSplit(field.mapped(), ',')) {
        Item value = {};
        parse(path, item, &value);
        list->push_back(std::move(value));
      }
    } else {
      for (size_t i = 0; mentions(path_to(path, absl::StrCat(i))); ++i) {
        const std::string place = path_to(path, absl::StrCat(i));
        unread_.erase(place);
        read(place, &list->emplace_back());
      }
    }
  }

  template <typename T>
  void parse(const std::string& path, absl::string_view text, T* value) {
    if constexpr (std::is_same_v<T, std::string>) {
      *value = std::string(text);
    } else {
      const bool is_time = absl::EndsWith(text, "s");
      int64_t number = 0;
      if (!absl::SimpleAtoi(absl::StripSuffix(text, "s"), &number)) invalid_ = path;
      *value = static_cast<T>(is_time ? kBeginningMs + number * 1000 : number);
    }
  }

  std::map<std::string, std::string> unread_;
  std::string invalid_;
};

// Returns what is wrong with the line, or "".
std::string read_record(absl::string_view keyword, absl::string_view fields, Site* site) {
  LineReader reader(fields);
  bool is_known = keyword == "site";
  if (is_known) reader.read("", site);
  each_list(*site, [&](absl::string_view name, auto& list) {
    if (name != keyword) return;
    is_known = true;
    reader.read("", &list.emplace_back());
  });
  if (!is_known) return absl::StrCat("unknown record ", keyword);
  if (keyword == "job") complete_submission(&site->jobs.back().spec);
  return reader.fault().empty() ? "" : "unknown or invalid field " + reader.fault();
}

}  // namespace

std::string site_text(const Site& site) {
  std::string text = line_of("site", site);
  each_list(site, [&text](const char* keyword, const auto& list) {
    for (const auto& record : list) text += line_of(keyword, record);
  });
  return text;
}

absl::StatusOr<std::vector<SavedSite>> read_sites(absl::string_view text) {
  std::vector<SavedSite> sites;
  std::string title;
  size_t number = 0;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    const std::pair<absl::string_view, absl::string_view> words =
        absl::StrSplit(line, absl::MaxSplits(' ', 1));
    const auto& [keyword, rest] = words;
    if (keyword == "#") title = std::string(rest);
    if (keyword == "#" || line.empty()) continue;
    if (keyword == "site") sites.push_back({std::exchange(title, ""), {}});
    const std::string fault =
        sites.empty() ? "expected site" : read_record(keyword, rest, &sites.back().site);
    if (!fault.empty()) {
      return absl::InvalidArgumentError(absl::StrCat("line ", number, ": ", fault));
    }
  }
  return sites;
}

}  // namespace xce::planning

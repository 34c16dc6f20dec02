#include "libxce/client/sorted_jobs.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "model/codes/requests.h"
#include "model/fit/parts.h"
#include "model/json/json.h"

namespace xce::client {
namespace {

constexpr size_t kDefaultRows = 100;

// Where a job stands in the order.
struct Place {
  bool last = false;  // it has no such time
  int64_t number = 0;
  std::string text;
  JobId id = 0;
};

Place at(int64_t number) { return {false, number, "", 0}; }
Place at(const std::string& text) { return {false, 0, text, 0}; }
Place at_time(int64_t ms) { return {ms == 0, ms, "", 0}; }

constexpr struct Key {
  const char* name;
  Place (*place)(const Job&);  // without the id
} kKeys[] = {
    {"submit_time", [](const Job& job) { return at_time(job.submit_ms); }},
    {"start_time", [](const Job& job) { return at_time(job.start_ms); }},
    {"end_time", [](const Job& job) { return at_time(job.end_ms); }},
    {"name", [](const Job& job) { return at(job.spec.name); }},
    {"user", [](const Job& job) { return at(job.spec.user); }},
    {"queue", [](const Job& job) { return at(job.spec.queue); }},
    {"state", [](const Job& job) { return at(static_cast<int64_t>(job.state)); }},
    {"priority", [](const Job& job) { return at(int64_t{job.spec.priority}); }},
    {"cpus", [](const Job& job) { return at(static_cast<int64_t>(fit::totals_of(job.spec).cpus)); }},
};

struct Before {
  bool descending;
  bool operator()(const Place& a, const Place& b) const {
    if (a.last != b.last) return b.last;
    const auto order = [](const Place& p) { return std::tie(p.number, p.text, p.id); };
    return descending ? order(b) < order(a) : order(a) < order(b);
  }
};

const char* word_of(bool descending) { return descending ? "desc" : "asc"; }

std::string token_of(const Sorting& sorting, bool descending, const Place& place) {
  return absl::WebSafeBase64Escape(absl::StrCat(sorting.by, " ", word_of(descending), " ",
                                                place.last ? 1 : 0, " ", place.number, " ",
                                                place.id, " ", place.text));
}

Place place_of(const Sorting& sorting, bool descending) {
  std::string text;
  std::vector<std::string> parts;
  if (absl::WebSafeBase64Unescape(sorting.token, &text))
    parts = absl::StrSplit(text, absl::MaxSplits(' ', 5));
  Place place;
  if (parts.size() != 6 || parts[0] != sorting.by || parts[1] != word_of(descending) ||
      !absl::SimpleAtob(parts[2], &place.last) || !absl::SimpleAtoi(parts[3], &place.number) ||
      !absl::SimpleAtoi(parts[4], &place.id))
    throw BadRequest(code::kInvalidPageToken());
  place.text = parts[5];
  return place;
}

}  // namespace

int sorted_jobs(const Sorting& sorting, JobFilter filter, std::chrono::seconds patience,
                const ReadJobs& read, SortedPage* out) {
  const Key* const key = std::find_if(std::begin(kKeys), std::end(kKeys),
                                      [&](const Key& one) { return sorting.by == one.name; });
  if (key == std::end(kKeys)) throw BadRequest(code::kUnknownSortKey());
  const Before before{filter.descending};
  std::optional<Place> after;
  if (!sorting.token.empty()) after = place_of(sorting, filter.descending);
  const size_t limit = filter.limit == 0 ? kDefaultRows : filter.limit;
  filter.limit = 0;
  filter.descending = false;
  JobPage& page = out->page;
  std::map<Place, Job, Before> rows(before);  // the page, and one more if there is another
  const auto give_up = std::chrono::steady_clock::now() + patience;
  do {
    JobPage part;
    if (const int rc = read(filter, &part); rc < 0) return rc;
    if (page.revision == 0) page.revision = part.revision;  // later changes count as changes
    page.total += part.jobs.size();
    page.deleted_until_ms = std::max(page.deleted_until_ms, part.deleted_until_ms);
    for (Job& job : part.jobs) {
      Place place = key->place(job);
      place.id = job.id;
      if (after && !before(*after, place)) continue;
      rows.emplace(std::move(place), std::move(job));
      if (rows.size() > limit + 1) rows.erase(std::prev(rows.end()));
    }
    filter.after_id = part.next_after_id;
    if (filter.after_id != 0 && std::chrono::steady_clock::now() >= give_up)
      throw BadRequest(code::kTooManyJobsToSort(page.total, patience.count()));
  } while (filter.after_id != 0);
  if (rows.size() > limit) {
    rows.erase(std::prev(rows.end()));
    out->next = token_of(sorting, before.descending, std::prev(rows.end())->first);
  }
  for (auto& [place, job] : rows) page.jobs.push_back(std::move(job));
  return 0;
}

}  // namespace xce::client

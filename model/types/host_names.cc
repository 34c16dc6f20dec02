#include "model/types/host_names.h"

#include <algorithm>
#include <map>
#include <set>
#include <unordered_set>  // pure: never iterated
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "model/types/numerals.h"

namespace xce {
namespace {

constexpr size_t kShortNameBytes = 64;
constexpr uint64_t kHuge = uint64_t{1} << 62;  // counts stop here

uint64_t times(uint64_t a, uint64_t b) { return b != 0 && a > kHuge / b ? kHuge : a * b; }
constexpr size_t kMostParts = 4;  // of a name: three of them with numbers

bool is_digit(char c) { return c >= '0' && c <= '9'; }

std::string number_text(uint64_t number, size_t digits) {
  const std::string text = std::to_string(number);
  return text.size() < digits ? std::string(digits - text.size(), '0') + text : text;
}

absl::Status wrong(std::string_view text, const char* what) {
  return absl::InvalidArgumentError(absl::StrCat("invalid host list '",
                                                 std::string(text.substr(0, 100)), "': ", what,
                                                 "; valid syntax: n1,n[3-7]"));
}

// The place of the next comma outside brackets, or the end.
size_t end_of_name(std::string_view text) {
  bool inside = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '[') inside = true;
    if (text[i] == ']') inside = false;
    if (text[i] == ',' && !inside) return i;
  }
  return text.size();
}

bool read_number(std::string_view text, uint64_t* number) {
  return !text.empty() && text.size() <= kMostDigits &&
         std::all_of(text.begin(), text.end(), is_digit) &&
         absl::SimpleAtoi(absl::string_view(text.data(), text.size()), number);
}

// A text, and then one of some numerals. A name's last part may have none.
struct Part {
  std::string text;
  std::vector<NumeralSpan> written;  // in their order, without repeats
  NumeralSet numerals;
  uint64_t count = 0, count_with_repeats = 0;
  size_t rest = 0;  // equal for two parts if the same text follows their brackets
};
using Pattern = std::vector<Part>;
using Rests = std::map<std::string_view, size_t>;

// Reads "1-3,7". Returns what is wrong, or null.
const char* parse_ranges(std::string_view ranges, Part* part) {
  while (true) {
    const size_t end = std::min(ranges.find(','), ranges.size());
    const std::string_view one = ranges.substr(0, end);
    const size_t dash = std::min(one.find('-'), one.size());
    uint64_t first = 0;
    if (!read_number(one.substr(0, dash), &first)) return "brackets can only hold numbers";
    uint64_t last = first;
    if (dash < one.size() && !read_number(one.substr(dash + 1), &last))
      return "brackets can only hold numbers";
    if (last < first) return "a range's start is larger than its end";
    part->count_with_repeats = std::min(kHuge, part->count_with_repeats + (last - first + 1));
    for (const NumeralSpan span : spans_of(first, last, dash))
      part->numerals.add(span, &part->written);
    if (end == ranges.size()) break;
    ranges.remove_prefix(end + 1);
  }
  for (const NumeralSpan span : part->written) part->count += span.last - span.first + 1;
  return nullptr;
}

absl::StatusOr<Pattern> parse_name(std::string_view text, Rests* rests) {
  const std::string_view all = text;
  Pattern pattern;
  do {
    Part part;
    const size_t open = std::min(text.find('['), text.size());
    part.text = std::string(text.substr(0, open));
    if (part.text.find_first_of("] \t\n") != std::string::npos)
      return wrong(all, "stray ] or space in name");
    text.remove_prefix(open);
    if (!text.empty()) {
      const size_t close = text.find(']');
      if (close == std::string_view::npos) return wrong(all, "no closing ']'");
      if (const char* const what = parse_ranges(text.substr(1, close - 1), &part))
        return wrong(all, what);
      text.remove_prefix(close + 1);
      part.rest = rests->emplace(text, rests->size()).first->second;
    }
    pattern.push_back(std::move(part));
    if (pattern.size() > kMostParts)
      return wrong(all, "a name has more than three bracketed parts");
  } while (!text.empty());
  if (pattern.size() == 1 && pattern[0].text.empty() && pattern[0].written.empty())
    return wrong(all, "a name is empty");
  return pattern;
}

bool matches(const Pattern& pattern, size_t place, std::string_view host);

// Whether `host` begins with one of the numerals, and the parts from `next` on match the rest.
bool matches_number(const NumeralSet& numerals, const Pattern& pattern, size_t next,
                    std::string_view host) {
  // Where the number ends is open when a digit follows it in the name: "n[1-20]0".
  uint64_t number = 0;
  for (size_t digits = 1; digits <= std::min(host.size(), kMostDigits); ++digits) {
    if (!is_digit(host[digits - 1])) return false;
    number = number * 10 + static_cast<uint64_t>(host[digits - 1] - '0');
    if (next == pattern.size() && digits < host.size()) continue;
    if (numerals.contains(numeral_of(number, digits)) &&
        matches(pattern, next, host.substr(digits)))
      return true;
  }
  return false;
}

// Whether the host is what this part and those after it say.
bool matches(const Pattern& pattern, size_t place, std::string_view host) {
  if (place == pattern.size()) return host.empty();
  const Part& part = pattern[place];
  if (host.substr(0, part.text.size()) != part.text) return false;
  host.remove_prefix(part.text.size());
  return part.written.empty() ? host.empty()
                              : matches_number(part.numerals, pattern, place + 1, host);
}

// In how many ways a name's digits may have to be divided between adjacent numbers of the pattern.
size_t count_divisions(const Pattern& pattern) {
  size_t divisions = 1;
  for (size_t place = 0; place + 1 < pattern.size(); ++place) {
    const Part& next = pattern[place + 1];
    if (next.written.empty() || (!next.text.empty() && !is_digit(next.text[0]))) continue;
    size_t shortest = kMostDigits, longest = 1;
    for (const NumeralSpan span : pattern[place].written) {
      shortest = std::min(shortest, numeral_text(span.first).size());
      longest = std::max(longest, numeral_text(span.last).size());
    }
    divisions *= longest - std::min(shortest, longest) + 1;
  }
  return divisions;
}

// Lists distinct names. It skips each range that it has already listed between the same texts, so
// repeats cost almost nothing.
class Expansion {
 public:
  explicit Expansion(size_t most) : most_(most) {}

  bool is_full() const { return names_.size() >= most_; }
  std::vector<std::string> take() { return std::move(names_); }

  // Adds the names that begin with `name` and continue with the parts from `place` on.
  void add(const Pattern& pattern, size_t place, std::string name) {
    if (place < pattern.size()) name += pattern[place].text;
    if (place == pattern.size() || pattern[place].written.empty()) {
      names_.push_back(std::move(name));
      if (!known_.insert(names_.size() - 1).second) names_.pop_back();
      return;
    }
    const Part& part = pattern[place];
    NumeralSet& listed = listed_[{part.rest, name}];
    std::vector<NumeralSpan> fresh;
    for (const NumeralSpan span : part.written) listed.add(span, &fresh);
    for (const NumeralSpan span : fresh) {
      for (Numeral numeral = span.first; numeral <= span.last; ++numeral) {
        if (is_full()) return;
        add(pattern, place + 1, name + numeral_text(numeral));
      }
    }
  }

 private:
  struct ByName {  // hashes and compares positions in names_
    const std::vector<std::string>* names;
    size_t operator()(size_t at) const {
      return std::hash<std::string>()((*names)[at]);  // pure: affects no result
    }
    bool operator()(size_t a, size_t b) const { return (*names)[a] == (*names)[b]; }
  };
  using Positions = std::unordered_set<size_t, ByName, ByName>;  // pure: never iterated

  const size_t most_;
  std::vector<std::string> names_;
  Positions known_{0, ByName{&names_}, ByName{&names_}};
  std::map<std::pair<size_t, std::string>, NumeralSet> listed_;  // by the texts after and before
};

}  // namespace

struct HostNames::List {
  // The patterns that differ only in their first brackets.
  struct Family {
    const Pattern* pattern = nullptr;  // one of them
    NumeralSet numerals;
    size_t divisions = 1;
  };

  void index() {
    for (const Pattern& pattern : written) {
      const Part& first = pattern[0];
      if (first.written.empty()) {
        plain.insert(first.text);
        continue;
      }
      prefix_sizes.insert(first.text.size());
      std::map<size_t, Family>& of_prefix = families[first.text];
      Family& family = of_prefix[first.rest];
      family.pattern = &pattern;
      family.divisions = std::max(family.divisions, count_divisions(pattern));
      for (const NumeralSpan span : first.written) family.numerals.add(span, nullptr);
    }
    std::map<size_t, size_t> largest;  // work for one prefix, by its size
    for (const auto& [prefix, of_prefix] : families) {
      size_t work = 0;
      for (const auto& [rest, family] : of_prefix) work += family.divisions;
      largest[prefix.size()] = std::max(largest[prefix.size()], work);
    }
    for (const auto& [size, count] : largest) search_work += count;
  }

  std::vector<Pattern> written;
  std::set<std::string_view> plain;  // the names without brackets
  std::map<std::string_view, std::map<size_t, Family>> families;  // by prefix and Part::rest
  std::set<size_t> prefix_sizes;
  size_t search_work = 1;
};

absl::StatusOr<HostNames> HostNames::parse(std::string_view text) {
  HostNames out;
  if (text.empty()) return out;
  auto list = std::make_shared<List>();
  Rests rests;
  while (!text.empty()) {
    const size_t end = end_of_name(text);
    absl::StatusOr<Pattern> pattern = parse_name(text.substr(0, end), &rests);
    if (!pattern.ok()) return pattern.status();
    list->written.push_back(*std::move(pattern));
    if (end + 1 == text.size()) return wrong(text, "a name is empty");
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  list->index();
  out.list_ = std::move(list);
  return out;
}

bool HostNames::contains(std::string_view host) const {
  if (empty()) return false;
  if (list_->plain.count(host) != 0) return true;
  for (const size_t size : list_->prefix_sizes) {
    if (size >= host.size()) break;
    if (!is_digit(host[size])) continue;
    const auto found = list_->families.find(host.substr(0, size));
    if (found == list_->families.end()) continue;
    for (const auto& [rest, family] : found->second)
      if (matches_number(family.numerals, *family.pattern, 1, host.substr(size))) return true;
  }
  return false;
}

std::vector<std::string> HostNames::expand(size_t most) const {
  if (empty()) return {};
  Expansion expansion(most);
  for (const Pattern& pattern : list_->written) {
    if (expansion.is_full()) break;
    expansion.add(pattern, 0, "");
  }
  return expansion.take();
}

size_t HostNames::search_work() const { return empty() ? 0 : list_->search_work; }

uint64_t HostNames::expansion_work(size_t most) const {
  if (empty()) return 0;
  uint64_t work = 0;
  for (const Pattern& pattern : list_->written) {
    uint64_t names = 1, visits = 1, repeats = 1;
    size_t bytes = 0;
    for (const Part& part : pattern) {
      bytes += part.text.size();
      if (part.written.empty()) continue;
      names = times(names, part.count);
      visits = times(visits, part.count_with_repeats);
      repeats = times(repeats, part.count_with_repeats / part.count);
    }
    if (names > most) visits = times(most, repeats);
    work = std::min(kHuge, work + times(visits, 1 + bytes / kShortNameBytes));
  }
  return work;
}

std::string fold(const std::vector<std::string>& hosts) {
  std::string out;
  for (size_t i = 0; i < hosts.size();) {
    // The names from here on that differ in their last number alone.
    const auto digits_at = [&](size_t place) {
      const std::string& name = hosts[place];
      const size_t last = name.find_last_not_of("0123456789");
      const size_t begin = last == std::string::npos ? 0 : last + 1;
      return name.size() - begin > kMostDigits ? name.size() - kMostDigits : begin;
    };
    const size_t begin = digits_at(i);
    const std::string text = hosts[i].substr(0, begin);
    std::string ranges;
    size_t names = 0;
    while (i < hosts.size() && digits_at(i) == begin && hosts[i].size() > begin &&
           hosts[i].compare(0, begin, text) == 0) {
      const std::string first = hosts[i].substr(begin);
      uint64_t number = 0;
      read_number(first, &number);
      size_t end = i + 1;
      while (end < hosts.size() && hosts[end] == text + number_text(number + 1, first.size())) {
        ++number;
        ++end;
      }
      absl::StrAppend(&ranges, ranges.empty() ? "" : ",", first);
      if (end - i > 1) absl::StrAppend(&ranges, "-", number_text(number, first.size()));
      names += end - i;
      i = end;
    }
    if (!out.empty()) out += ',';
    if (names == 0)
      out += hosts[i++];
    else
      absl::StrAppend(&out, text, names > 1 ? "[" : "", ranges, names > 1 ? "]" : "");
  }
  return out;
}

std::string fold(const std::vector<uint32_t>& counts) {
  std::string out;
  for (size_t i = 0; i < counts.size();) {
    size_t end = i + 1;
    while (end < counts.size() && counts[end] == counts[i]) ++end;
    absl::StrAppend(&out, out.empty() ? "" : ",", counts[i]);
    if (end - i > 1) absl::StrAppend(&out, "(x", end - i, ")");
    i = end;
  }
  return out;
}

}  // namespace xce

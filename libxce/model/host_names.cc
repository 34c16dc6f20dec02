#include "libxce/model/host_names.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace xce {
namespace {

constexpr size_t kMostDigits = 18;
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

}  // namespace

absl::StatusOr<HostNames::Pattern> HostNames::parse_name(std::string_view text) {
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
      std::string_view ranges = text.substr(1, close - 1);
      text.remove_prefix(close + 1);
      while (true) {
        const size_t end = std::min(ranges.find(','), ranges.size());
        const std::string_view one = ranges.substr(0, end);
        const size_t dash = std::min(one.find('-'), one.size());
        Range range;
        range.digits = dash;
        if (!read_number(one.substr(0, dash), &range.first))
          return wrong(all, "brackets can only hold numbers");
        range.last = range.first;
        if (dash < one.size() && !read_number(one.substr(dash + 1), &range.last))
          return wrong(all, "brackets can only hold numbers");
        if (range.last < range.first) return wrong(all, "a range's start is larger than its end");
        part.ranges.push_back(range);
        if (end == ranges.size()) break;
        ranges.remove_prefix(end + 1);
      }
    }
    pattern.push_back(std::move(part));
    if (pattern.size() > kMostParts)
      return wrong(all, "a name has more than three bracketed parts");
  } while (!text.empty());
  if (pattern.size() == 1 && pattern[0].text.empty() && pattern[0].ranges.empty())
    return wrong(all, "a name is empty");
  return pattern;
}

absl::StatusOr<HostNames> HostNames::parse(std::string_view text) {
  HostNames out;
  while (!text.empty()) {
    const size_t end = end_of_name(text);
    absl::StatusOr<Pattern> pattern = parse_name(text.substr(0, end));
    if (!pattern.ok()) return pattern.status();
    if (pattern->size() == 1 && (*pattern)[0].ranges.empty())
      out.names_.insert((*pattern)[0].text);
    else
      out.patterns_.push_back(*pattern);
    out.written_.push_back(*std::move(pattern));
    if (end + 1 == text.size()) return wrong(text, "a name is empty");
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

bool HostNames::contains(std::string_view host) const {
  return names_.find(host) != names_.end() ||
         std::any_of(patterns_.begin(), patterns_.end(),
                     [&](const Pattern& pattern) { return matches(pattern, 0, host); });
}

// Whether the host is what this part and those after it say.
bool HostNames::matches(const Pattern& pattern, size_t place, std::string_view host) {
  if (place == pattern.size()) return host.empty();
  const Part& part = pattern[place];
  if (host.substr(0, part.text.size()) != part.text) return false;
  host.remove_prefix(part.text.size());
  if (part.ranges.empty()) return matches(pattern, place + 1, host);
  // Where the number ends is open when a digit follows it in the name: "n[1-20]0".
  for (size_t digits = 1; digits <= std::min(host.size(), kMostDigits); ++digits) {
    if (!is_digit(host[digits - 1])) return false;
    uint64_t number = 0;
    read_number(host.substr(0, digits), &number);
    const bool fits = std::any_of(part.ranges.begin(), part.ranges.end(), [&](const Range& range) {
      return number >= range.first && number <= range.last &&
             digits == std::max(range.digits, std::to_string(number).size());
    });
    if (fits && matches(pattern, place + 1, host.substr(digits))) return true;
  }
  return false;
}

// Calls each(name) until it answers false, and does so, too.
template <typename Each>
bool HostNames::each_name(const Pattern& pattern, size_t place, const std::string& before,
                          Each each) {
  if (place == pattern.size()) return each(before);
  const std::string start = before + pattern[place].text;
  if (pattern[place].ranges.empty()) return each_name(pattern, place + 1, start, each);
  for (const Range& range : pattern[place].ranges)
    for (uint64_t number = range.first; number <= range.last; ++number)
      if (!each_name(pattern, place + 1, start + number_text(number, range.digits), each))
        return false;
  return true;
}

std::vector<std::string> HostNames::expand(size_t most) const {
  std::vector<std::string> out;
  std::set<std::string> known;
  for (const Pattern& pattern : written_) {
    const auto add = [&](const std::string& name) {
      if (out.size() < most && known.insert(name).second) out.push_back(name);
      return out.size() < most;
    };
    if (most == 0 || !each_name(pattern, 0, "", add)) break;
  }
  return out;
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

#include "model/text/parse.h"

#include <string.h>

#include <algorithm>
#include <limits>
#include <set>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/status_macros.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

// Debian's abseil has a string_view of its own.
absl::string_view view(std::string_view s) { return absl::string_view(s.data(), s.size()); }

bool is_digit(char c) { return c >= '0' && c <= '9'; }

std::string lower(std::string_view text) { return absl::AsciiStrToLower(view(text)); }

// Digits only, no sign, no overflow past `max`.
bool read_digits(std::string_view text, uint64_t max, uint64_t* out) {
  if (text.empty()) return false;
  uint64_t value = 0;
  for (char c : text) {
    if (!is_digit(c)) return false;
    const uint64_t digit = static_cast<uint64_t>(c - '0');
    if (value > (max - digit) / 10) return false;
    value = value * 10 + digit;
  }
  *out = value;
  return true;
}

constexpr uint64_t kMaxSeconds = std::numeric_limits<uint32_t>::max();

absl::Status bad_duration(std::string_view text) {
  return absl::InvalidArgumentError(
      absl::StrCat("'", printable(text),
                   "' is not a valid duration; use seconds (90), M:S (1:30), H:M:S (1:00:00), "
                   "D-H:M:S (1-00:00:00) or units (10m, 2h)"));
}

// "H:M:S", "M:S" or "S"; after a day part the first field is hours.
bool read_colons(std::string_view text, bool after_days, uint64_t* seconds) {
  std::vector<uint64_t> fields;
  size_t at = 0;
  while (true) {
    const size_t colon = text.find(':', at);
    uint64_t value;
    if (!read_digits(text.substr(at, colon == std::string_view::npos ? colon : colon - at),
                     kMaxSeconds, &value)) {
      return false;
    }
    fields.push_back(value);
    if (colon == std::string_view::npos) break;
    at = colon + 1;
  }
  if (fields.size() > 3) return false;
  if (after_days) fields.resize(3, 0);
  *seconds = 0;
  for (uint64_t field : fields) *seconds = *seconds * 60 + field;
  return true;
}

constexpr uint64_t kBillion = 1'000'000'000;
__extension__ using Billionths = unsigned __int128;

// Reads "2" or "1.5", at most 2^32, in billionths. Digits beyond those round it up.
bool read_decimal(std::string_view text, Billionths* out) {
  const size_t dot = std::min(text.find('.'), text.size());
  uint64_t whole = 0, part = 0;
  if (!read_digits(text.substr(0, dot), 1ull << 32, &whole)) return false;
  if (dot < text.size()) {
    std::string fraction(text.substr(dot + 1));
    if (fraction.empty() || !std::all_of(fraction.begin(), fraction.end(), is_digit)) return false;
    const bool beyond = fraction.find_first_not_of('0', 9) != std::string::npos;
    fraction.resize(9, '0');
    read_digits(fraction, kBillion, &part);
    part += beyond;
  }
  *out = Billionths{whole} * kBillion + part;
  return true;
}

// "1h30m", "90s", "1.5d", or seconds alone: "0.5". Rounds up.
bool read_units(std::string_view text, uint64_t* seconds) {
  Billionths sum = 0;
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find_first_of("smhd", at), text.size());
    Billionths value;
    if ((end == text.size() && at != 0) || !read_decimal(text.substr(at, end - at), &value))
      return false;
    const char unit = end == text.size() ? 's' : text[end];
    sum += value * (unit == 's' ? 1 : unit == 'm' ? 60 : unit == 'h' ? 3600 : 86400);
    at = end + 1;
  }
  *seconds = static_cast<uint64_t>(
      std::min<Billionths>((sum + kBillion - 1) / kBillion, kMaxSeconds + 1));
  return true;
}

}  // namespace

absl::StatusOr<uint32_t> parse_duration_s(std::string_view text) {
  const std::string word = lower(text);
  if (word.empty()) return bad_duration(text);
  uint64_t seconds = 0;
  const size_t dash = word.find('-');
  if (dash != std::string::npos) {
    uint64_t days, rest;
    if (!read_digits(std::string_view(word).substr(0, dash), 100000, &days) ||
        !read_colons(std::string_view(word).substr(dash + 1), true, &rest)) {
      return bad_duration(text);
    }
    seconds = days * 86400 + rest;
  } else if (word.find(':') != std::string::npos) {
    if (!read_colons(word, false, &seconds)) return bad_duration(text);
  } else if (!read_units(word, &seconds)) {
    return bad_duration(text);
  }
  if (seconds == 0)
    return absl::InvalidArgumentError(
        absl::StrCat("'", printable(text), "' must be at least one second"));
  if (seconds > kMaxSeconds) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", printable(text), "' exceeds the maximum of 136 years"));
  }
  return static_cast<uint32_t>(seconds);
}

absl::StatusOr<int64_t> parse_duration_ms(std::string_view text) {
  if (text.size() > 2 && lower(text.substr(text.size() - 2)) == "ms") {
    uint64_t ms;
    if (!read_digits(text.substr(0, text.size() - 2), std::numeric_limits<int32_t>::max(), &ms) ||
        ms == 0) {
      return bad_duration(text);
    }
    return static_cast<int64_t>(ms);
  }
  const size_t dot = text.find('.');
  if (dot != std::string_view::npos && text.find_first_of("mhdMHD") == text.npos) {  // "0.2", "1.5s"
    std::string fraction(text.substr(dot + 1));
    if (!fraction.empty() && (fraction.back() == 's' || fraction.back() == 'S'))
      fraction.pop_back();
    uint64_t whole, ms;
    if (fraction.empty() || fraction.size() > 3 ||
        !read_digits(text.substr(0, dot), 1000000, &whole)) {
      return bad_duration(text);
    }
    fraction.resize(3, '0');
    if (!read_digits(fraction, 999, &ms) || whole * 1000 + ms == 0) return bad_duration(text);
    return static_cast<int64_t>(whole * 1000 + ms);
  }
  ASSIGN_OR_RETURN(const auto seconds, parse_duration_s(text));
  return static_cast<int64_t>(seconds) * 1000;
}

absl::StatusOr<uint64_t> parse_memory_mb(std::string_view text) {
  const absl::Status bad =
      absl::InvalidArgumentError(absl::StrCat("'", printable(text),
                                              "' is not a valid memory size; use a number of MiB "
                                              "(512) or add a unit (300K, 512M, 2G, 1.5G, 1T)"));
  std::string word = lower(text);
  if (word.size() > 2 && word.back() == 'b') {  // "2GB", "2GiB"
    word.pop_back();
    if (word.size() > 2 && word.back() == 'i') word.pop_back();
    if (is_digit(word.back())) return bad;  // "512b": bytes are no unit here
  }
  uint64_t kib = 1024;  // of one unit; plain numbers are MiB
  if (!word.empty() && !is_digit(word.back())) {
    const char unit = word.back();
    kib = unit == 'k'   ? 1
          : unit == 'm' ? 1024
          : unit == 'g' ? 1024 * 1024
          : unit == 't' ? 1024ull * 1024 * 1024
                        : 0;
    if (kib == 0) return bad;
    word.pop_back();
  }
  if (!word.empty() && word.back() == ' ') word.pop_back();  // "2 GiB"
  Billionths amount;
  if (!read_decimal(word, &amount)) return bad;
  const Billionths mb = (amount * kib + 1024 * kBillion - 1) / (1024 * kBillion);
  if (mb == 0 || mb > (1ull << 40)) return bad;
  return static_cast<uint64_t>(mb);
}

absl::StatusOr<int64_t> parse_number(std::string_view text, int64_t min, int64_t max) {
  const bool negative = !text.empty() && text[0] == '-';
  uint64_t magnitude;
  int64_t value = 0;
  bool ok = read_digits(negative ? text.substr(1) : text, std::numeric_limits<int64_t>::max(),
                        &magnitude);
  if (ok) {
    value = negative ? -static_cast<int64_t>(magnitude) : static_cast<int64_t>(magnitude);
    ok = value >= min && value <= max;
  }
  if (!ok) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", printable(text), "' is not a whole number from ", min, " to ", max));
  }
  return value;
}

absl::StatusOr<ArraySpec> parse_array(std::string_view text) {
  absl::StatusOr<ArraySpec> spec = parse_array_spec(text);
  if (!spec.ok())
    return absl::InvalidArgumentError(printable(std::string(spec.status().message())));
  if (std::adjacent_find(spec->indices.begin(), spec->indices.end()) != spec->indices.end()) {
    return absl::InvalidArgumentError(
        absl::StrCat("array '", printable(text), "': an index is repeated"));
  }
  return spec;
}

absl::StatusOr<JobRef> parse_job_ref(std::string_view text) {
  const absl::Status bad =
      absl::InvalidArgumentError(absl::StrCat("'", printable(text),
                                              "' is not a valid job ID; use 17 for a job or an "
                                              "array, and 17[3] or 17_3 for an array task"));
  JobRef ref;
  const size_t mark = text.find_first_of("[_");
  constexpr uint64_t kMax = std::numeric_limits<int64_t>::max();
  if (!read_digits(text.substr(0, mark), kMax, &ref.id) || ref.id == 0) return bad;
  if (mark == std::string_view::npos) return ref;
  std::string_view inner = text.substr(mark + 1);
  const bool both = text[mark] == '_' && inner.substr(0, 1) == "[";
  if (both) inner.remove_prefix(1);
  if (text[mark] == '[' || both) {
    if (inner.size() < 2 || inner.back() != ']') return bad;
    inner.remove_suffix(1);
  }
  const absl::StatusOr<ArraySpec> spec = parse_array(inner);
  if (!spec.ok() || spec->limit != 0) return bad;
  ref.indices = spec->indices;
  return ref;
}

std::string format_job_id(uint64_t id, uint64_t array_id, uint32_t array_index) {
  return array_id == 0 ? absl::StrCat(id) : absl::StrCat(array_id, "[", array_index, "]");
}

absl::StatusOr<NodeRange> parse_nodes(std::string_view text) {
  constexpr uint64_t kMost = std::numeric_limits<int32_t>::max();
  const size_t dash = text.find('-');
  uint64_t least, most;
  if (!read_digits(text.substr(0, dash), kMost, &least) ||
      !read_digits(text.substr(dash == text.npos ? 0 : dash + 1), kMost, &most) || least == 0 ||
      most < least)
    return absl::InvalidArgumentError(
        absl::StrCat("'", printable(text),
                     "' is not a valid number of hosts; use a number (2) or a range (2-4)"));
  return NodeRange{static_cast<uint32_t>(least), static_cast<uint32_t>(most)};
}

absl::StatusOr<std::vector<std::pair<std::string, uint32_t>>> parse_gres(std::string_view text,
                                                                         uint32_t min_count) {
  const absl::Status bad = absl::InvalidArgumentError(absl::StrCat(
      "'", printable(text),
      "' is not a valid resource list; examples are gpu, gpu:2 and gpu:h100:2,disk:3"));
  std::vector<std::pair<std::string, uint32_t>> out;
  std::set<std::string> names;
  for (const std::string& part : split_commas(text)) {
    std::string name = part;
    uint64_t count = 1;
    const size_t colon = part.rfind(':');
    if (colon != std::string::npos &&
        read_digits(part.substr(colon + 1), std::numeric_limits<uint32_t>::max(), &count))
      name.resize(colon);
    if (name.empty() || count < min_count || name.front() == ':' || name.back() == ':' ||
        std::count(name.begin(), name.end(), ':') > 1 ||
        name.find_first_of(" \t=") != std::string::npos)
      return bad;
    if (!names.insert(name).second) return bad;
    out.emplace_back(name, static_cast<uint32_t>(count));
  }
  if (out.empty()) return bad;
  return out;
}

absl::StatusOr<uint32_t> parse_signal(std::string_view text) {
  uint64_t number;
  if (read_digits(text, 64, &number) && number > 0) return static_cast<uint32_t>(number);
  std::string word = absl::AsciiStrToUpper(view(text));
  if (word.rfind("SIG", 0) != 0) word = "SIG" + word;
  for (uint32_t signal = 1; signal < 32; ++signal)
    if (signal_name(signal) == word) return signal;
  return absl::InvalidArgumentError(
      absl::StrCat("'", printable(text),
                   "' is not a valid signal; use a number or a name such as TERM, KILL or USR1"));
}

std::string signal_name(uint32_t signal) {
  const char* const name = ::sigabbrev_np(static_cast<int>(signal));
  return name == nullptr ? absl::StrCat("signal ", signal) : absl::StrCat("SIG", name);
}

absl::StatusOr<Warning> parse_warning(std::string_view text) {
  const size_t at = text.find('@');
  const auto signal = parse_signal(text.substr(0, at));
  const auto before =
      parse_duration_s(at == std::string_view::npos ? std::string_view("60") : text.substr(at + 1));
  if (!signal.ok() || !before.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", printable(text),
                     "' is not a valid warning signal; for example, USR1@30 sends SIGUSR1 30 "
                     "seconds before the time limit"));
  }
  return Warning{*signal, *before};
}

absl::StatusOr<std::vector<std::string>> split_words(std::string_view text) {
  std::vector<std::string> words;
  std::string word;
  bool in_word = false;
  char quote = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (quote != 0) {
      if (c == quote) {
        quote = 0;
      } else if (c == '\\' && quote == '"' && i + 1 < text.size() &&
                 (text[i + 1] == '"' || text[i + 1] == '\\')) {
        word += text[++i];
      } else {
        word += c;
      }
    } else if (c == '\'' || c == '"') {
      quote = c;
      in_word = true;
    } else if (c == ' ' || c == '\t' || c == '\r' || c == '\n') {
      if (in_word) words.push_back(std::move(word));
      word.clear();
      in_word = false;
    } else if (c == '#' && !in_word) {
      break;
    } else {
      if (c == '\\' && i + 1 < text.size()) ++i;
      word += text[i];
      in_word = true;
    }
  }
  if (quote != 0)
    return absl::InvalidArgumentError(
        absl::StrCat("a ", std::string(1, quote), " is never closed"));
  if (in_word) words.push_back(std::move(word));
  return words;
}

std::string nearest(std::string_view word, const std::vector<std::string>& known) {
  std::string best;
  size_t best_distance = std::max<size_t>(1, word.size() / 3) + 1;
  for (const std::string& candidate : known) {
    for (size_t i = 1; i < word.size() && word.size() == candidate.size(); ++i) {
      std::string swapped(word);  // two letters in the wrong order
      std::swap(swapped[i - 1], swapped[i]);
      if (swapped == candidate) return candidate;
    }
    std::vector<size_t> row(candidate.size() + 1);
    for (size_t j = 0; j < row.size(); ++j) row[j] = j;
    for (size_t i = 1; i <= word.size(); ++i) {
      size_t diagonal = row[0];
      row[0] = i;
      for (size_t j = 1; j < row.size(); ++j) {
        const size_t change = diagonal + (word[i - 1] == candidate[j - 1] ? 0 : 1);
        diagonal = row[j];
        row[j] = std::min({row[j] + 1, row[j - 1] + 1, change});
      }
    }
    if (row.back() < best_distance) {
      best_distance = row.back();
      best = candidate;
    }
  }
  return best;
}

std::vector<std::string> split_commas(std::string_view text) {
  return absl::StrSplit(view(text), ',', absl::SkipEmpty());
}

}  // namespace xce::cli

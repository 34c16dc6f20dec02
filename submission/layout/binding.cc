#include "submission/layout/binding.h"

#include <algorithm>
#include <charconv>

namespace xce::layout {
namespace {

constexpr uint32_t kMaxDevices = 16384;
constexpr size_t kMaxListed = size_t{1} << 20;  // numbers in all entries together

bool strip_hex_prefix(std::string_view* text) {
  const bool hex = text->substr(0, 2) == "0x" || text->substr(0, 2) == "0X";
  if (hex) text->remove_prefix(2);
  return hex;
}

std::optional<uint32_t> read_device(std::string_view text, int base = 10) {
  if (strip_hex_prefix(&text)) base = 16;
  uint32_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  if (error != std::errc() || end != text.data() + text.size() || number >= kMaxDevices) {
    return std::nullopt;
  }
  return number;
}

// One entry of a list. Empty: it is invalid.
std::vector<uint32_t> read_entry(std::string_view text, bool is_mask) {
  std::vector<uint32_t> numbers;
  if (!is_mask) {
    if (const auto number = read_device(text)) numbers.push_back(*number);
    return numbers;
  }
  strip_hex_prefix(&text);
  if (text.size() > kMaxDevices / 4) return {};
  for (uint32_t place = 0; place < text.size(); ++place) {
    const auto digit = read_device(text.substr(text.size() - 1 - place, 1), 16);
    if (!digit) return {};
    for (uint32_t bit = 0; bit < 4; ++bit) {
      if ((*digit >> bit & 1) != 0) numbers.push_back(place * 4 + bit);
    }
  }
  return numbers;
}

}  // namespace

std::optional<Binding> Binding::parse(std::string_view text) {
  const size_t colon = text.find_first_of(":=");
  if (colon == std::string_view::npos) return std::nullopt;
  const std::string_view kind = text.substr(0, colon);
  text.remove_prefix(colon + 1);
  Binding binding;
  if (kind == "per_task" || kind == "single") {
    binding.kind_ = kind == "single" ? kSingle : kPerTask;
    binding.number_ = read_device(text).value_or(0);
    return binding.number_ == 0 ? std::nullopt : std::optional(binding);
  }
  const bool is_mask = kind == "mask_gpu" || kind == "mask_cpu";
  if (!is_mask && kind != "map_gpu" && kind != "map_cpu") return std::nullopt;
  binding.kind_ = kList;
  size_t listed = 0;
  for (size_t at = 0; at <= text.size();) {
    const size_t end = std::min(text.find(',', at), text.size());
    const std::string_view entry = text.substr(at, end - at);
    const size_t star = entry.find('*');
    const uint32_t times =
        star == std::string_view::npos ? 1 : read_device(entry.substr(star + 1)).value_or(0);
    const std::vector<uint32_t> numbers = read_entry(entry.substr(0, star), is_mask);
    listed += numbers.size() * times;
    if (numbers.empty() || times == 0 || listed > kMaxListed ||
        binding.list_.size() + times > kMaxDevices) {
      return std::nullopt;
    }
    binding.list_.insert(binding.list_.end(), times, numbers);
    at = end + 1;
  }
  return binding;
}

std::vector<uint32_t> Binding::of_task(uint32_t task, uint32_t count) const {
  if (kind_ == kList) return list_[task % list_.size()];
  if (count == 0) return {};
  if (kind_ == kSingle) return {task / number_ % count};
  const uint32_t each = kind_ == kAll ? count : std::min(number_, count);
  std::vector<uint32_t> numbers;
  numbers.reserve(each);
  for (uint32_t i = 0; i < each; ++i) numbers.push_back((task * each + i) % count);
  std::sort(numbers.begin(), numbers.end());
  return numbers;
}

}  // namespace xce::layout

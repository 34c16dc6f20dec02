// Builds an environment of many KEY=VALUE entries without searching it for each one. PURE.
#ifndef XCE_MODEL_TEXT_VARIABLE_LIST_H_
#define XCE_MODEL_TEXT_VARIABLE_LIST_H_

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace xce::cli {

class VariableList {
 public:
  explicit VariableList(std::vector<std::string> entries = {}) : entries_(std::move(entries)) {
    for (size_t i = 0; i < entries_.size(); ++i) positions_.emplace(name_in(entries_[i]), i);
  }

  // Replaces the variable's entry in its place, or appends one.
  void put(const std::string& entry) {
    const auto [position, is_new] = positions_.emplace(name_in(entry), entries_.size());
    if (is_new) {
      entries_.push_back(entry);
    } else {
      entries_[position->second] = entry;
    }
  }

  // The variable's entry, or null.
  const std::string* find(const std::string& name) const {
    const auto position = positions_.find(name);
    return position == positions_.end() ? nullptr : &entries_[position->second];
  }

  std::vector<std::string> take() && { return std::move(entries_); }

 private:
  static std::string name_in(const std::string& entry) { return entry.substr(0, entry.find('=')); }

  std::vector<std::string> entries_;
  std::map<std::string, size_t> positions_;  // in entries_, by name
};

}  // namespace xce::cli

#endif  // XCE_MODEL_TEXT_VARIABLE_LIST_H_

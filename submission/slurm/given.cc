// The members of Given that options.h declares.
#include <algorithm>
#include <cstddef>

#include "submission/slurm/options.h"

namespace xce::slurm {

void Given::add(const Given& later) {
  if (has(kNextPart) || later.has(kNextPart)) {
    std::vector<Given> own = parts();
    const std::vector<Given> others = later.parts();
    own.resize(std::max(own.size(), others.size()));
    for (size_t i = 0; i < own.size(); ++i) own[i].add(others[std::min(i, others.size() - 1)]);
    options_ = of_parts(own).options_;
  } else {
    options_.insert(options_.end(), later.options_.begin(), later.options_.end());
  }
  words = later.words;
}

std::vector<Given> Given::parts() const {
  std::vector<Given> all(1);
  for (const auto& [option, text] : options_) {
    if (option == kNextPart)
      all.emplace_back();
    else
      all.back().add(option, text);
  }
  return all;
}

Given Given::of_parts(const std::vector<Given>& parts) {
  Given all;
  for (const Given& part : parts) {
    if (&part != &parts.front()) all.add(kNextPart);
    all.options_.insert(all.options_.end(), part.options_.begin(), part.options_.end());
    all.words = part.words;
  }
  return all;
}

Given Given::without_inherited(std::string_view option) const {
  Given rest;
  for (size_t i = 0; i < inherited_; ++i)
    if (options_[i].first != option) rest.options_.push_back(options_[i]);
  rest.mark_inherited();
  rest.add(only_typed());
  return rest;
}

Given Given::only_typed() const {
  Given rest;
  rest.options_.assign(options_.begin() + static_cast<std::ptrdiff_t>(inherited_), options_.end());
  rest.words = words;
  return rest;
}

}  // namespace xce::slurm

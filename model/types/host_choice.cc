#include "model/types/host_choice.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"

namespace xce {
namespace {

constexpr int kMostDepth = 16;
constexpr size_t kMostWays = 64;
constexpr uint64_t kAllWays = ~uint64_t{0};
constexpr size_t kNamesPerUnit = 2, kFeaturesPerUnit = 4, kTermsPerUnit = 16;  // of work
constexpr char kSigns[] = "&|()[]*,!<>= \t\n";

absl::Status named(const char* field, const absl::Status& status) {
  return absl::InvalidArgumentError(absl::StrCat(field, ": ", std::string(status.message())));
}

struct Node {
  enum Kind : uint8_t { kName, kAll, kAny, kSame } kind = kName;
  size_t name = 0;           // its number in Program::names
  uint64_t ways = kAllWays;  // those in which the node can hold
  std::vector<Node> parts;
};

// The ways in which the node holds. `has` is by the number of a name.
uint64_t ways_of(const Node& node, const std::vector<char>& has) {
  if (node.kind == Node::kName) return has[node.name] != 0 ? node.ways : 0;
  const bool needs_all = node.kind == Node::kAll;
  uint64_t ways = needs_all ? kAllWays : 0;
  for (const Node& part : node.parts) {
    ways = needs_all ? ways & ways_of(part, has) : ways | ways_of(part, has);
    if (ways == (needs_all ? 0 : kAllWays)) break;
  }
  return ways & node.ways;
}

// Makes each part of "[a|b]" hold only in the ways that choose it. The choice changes after every
// `stride` ways.
void divide_ways(size_t stride, std::vector<Node>* parts) {
  for (size_t way = 0; way < kMostWays; ++way) {
    const size_t chosen = way / stride % parts->size();
    for (size_t i = 0; i < parts->size(); ++i)
      if (i != chosen) (*parts)[i].ways &= ~(uint64_t{1} << way);
  }
}

}  // namespace

struct FeatureRule::Program {
  Node root;
  std::map<std::string, size_t, std::less<>> names;
  size_t terms = 0;
};

// any := all { "|" all }    all := one { "&" one }    one := NAME | "(" any ")" | "[" any "]"
class FeatureRule::Parser {
 public:
  explicit Parser(std::string_view text) : all_(text), text_(text) {}

  absl::StatusOr<FeatureRule> run() {
    FeatureRule rule;
    program_.root = any(0);
    if (wrong_.empty() && !text_.empty()) fail("invalid character");
    if (wrong_.empty() && ways_ > kMostWays) fail("too many [a|b] feature combinations");
    if (!wrong_.empty()) {
      return absl::InvalidArgumentError(
          absl::StrCat(wrong_, " at '", std::string(text_.substr(0, 20)), "' in '",
                       std::string(all_.substr(0, 100)), "'; valid example: intel&(ib|opa)"));
    }
    rule.program_ = std::make_shared<const Program>(std::move(program_));
    rule.ways_ = ways_;
    return rule;
  }

 private:
  void fail(const char* what) {
    if (wrong_.empty()) wrong_ = what;
  }
  bool take(char sign) {
    if (!wrong_.empty() || text_.empty() || text_[0] != sign) return false;
    text_.remove_prefix(1);
    return true;
  }
  static Node one_of(Node::Kind kind, std::vector<Node> parts) {
    if (parts.size() == 1) return std::move(parts[0]);
    Node node;
    node.kind = kind;
    node.parts = std::move(parts);
    return node;
  }

  Node any(int depth) {
    std::vector<Node> parts;
    do parts.push_back(all(depth));
    while (take('|'));
    return one_of(Node::kAny, std::move(parts));
  }
  Node all(int depth) {
    std::vector<Node> parts;
    do parts.push_back(one(depth));
    while (take('&'));
    return one_of(Node::kAll, std::move(parts));
  }
  Node one(int depth) {
    ++program_.terms;
    if (depth > kMostDepth) fail("too many nested brackets");
    if (take('(')) {
      Node node = any(depth + 1);
      if (!take(')')) fail("missing ')'");
      return node;
    }
    if (take('[')) {
      Node node = any(depth + 1);
      if (!take(']')) fail("missing ']'");
      if (node.kind != Node::kAny) return node;
      node.kind = Node::kSame;
      if (ways_ * node.parts.size() <= kMostWays) divide_ways(ways_, &node.parts);
      ways_ = std::min(ways_ * node.parts.size(), kMostWays + 1);
      return node;
    }
    Node node;
    const size_t end = std::min(text_.find_first_of(kSigns), text_.size());
    if (end == 0) fail("the feature's name is missing");
    if (end < text_.size() && text_[end] == '*') fail("counts like *2 are unsupported");
    node.name = program_.names.emplace(text_.substr(0, end), program_.names.size()).first->second;
    if (wrong_.empty()) text_.remove_prefix(end);
    return node;
  }

  const std::string_view all_;
  std::string_view text_;  // what is left of it
  std::string wrong_;
  Program program_;
  size_t ways_ = 1;
};

absl::StatusOr<FeatureRule> FeatureRule::parse(std::string_view text) {
  if (text.empty()) return FeatureRule();
  return Parser(text).run();
}

uint64_t FeatureRule::ways_allowing(const std::vector<std::string>& features) const {
  if (program_ == nullptr) return 1;
  std::vector<char> has(program_->names.size());
  for (const std::string& feature : features)
    if (const auto name = program_->names.find(feature); name != program_->names.end())
      has[name->second] = 1;
  return ways_of(program_->root, has) & (kAllWays >> (kMostWays - ways_));
}

bool FeatureRule::allows(const std::vector<std::string>& features, size_t way) const {
  return (ways_allowing(features) >> (way % ways_) & 1) != 0;
}

size_t FeatureRule::terms() const { return program_ == nullptr ? 0 : program_->terms; }

absl::StatusOr<HostChoice> HostChoice::of(const JobSpec& spec, const Queue& queue) {
  const JobOptions& asked = spec.options.get();
  HostChoice out;
  absl::StatusOr<FeatureRule> features = FeatureRule::parse(asked.features);
  if (!features.ok()) return named("features", features.status());
  out.features_ = *std::move(features);
  if (!asked.preferred_features.empty()) {
    features = FeatureRule::parse(asked.preferred_features);
    if (!features.ok()) return named("features", features.status());
    out.preferred_ = *std::move(features);
    out.preferred_ways_ = out.preferred_.ways();
  }
  out.min_tmp_mb_ = asked.min_tmp_mb;
  out.min_sockets_ = asked.min_sockets;
  out.min_cores_ = asked.min_cores;
  out.min_threads_ = asked.min_threads;
  for (const auto& [field, text, to] :
       {std::tuple{"wanted_hosts", &asked.wanted_hosts, &out.wanted_},
        {"refused_hosts", &asked.refused_hosts, &out.refused_},
        {"hosts", &queue.hosts, &out.of_queue_}}) {
    absl::StatusOr<HostNames> names = HostNames::parse(*text);
    if (!names.ok()) return named(field, names.status());
    *to = *std::move(names);
  }
  return out;
}

HostChoice HostChoice::in_queue_with(HostNames hosts) const {
  HostChoice choice = *this;
  choice.of_queue_ = std::move(hosts);
  return choice;
}

bool HostChoice::allows_name_and_size(const HostAttrs& host) const {
  if (host.tmp_mb < min_tmp_mb_ || std::max(host.sockets, 1U) < min_sockets_ ||
      (host.cores != 0 ? host.cores : host.cpus) < min_cores_ ||
      std::max(host.threads, 1U) < min_threads_)
    return false;
  return (of_queue_.empty() || of_queue_.contains(host.name)) && !refused_.contains(host.name);
}

HostChoice::Ways HostChoice::ways_allowing(const std::vector<std::string>& features) const {
  const Ways required(features_.ways_allowing(features));
  if (preferred_ways_ == 0) return required;
  return required << preferred_ways_ | Ways(preferred_.ways_allowing(features));
}

bool HostChoice::allows(const HostAttrs& host, size_t way) const {
  return allows_name_and_size(host) && ways_allowing(host.features)[way];
}

bool HostChoice::allows(const HostAttrs& host) const {
  return allows_name_and_size(host) && ways_allowing(host.features).any();
}

size_t HostChoice::search_work() const {
  return of_queue_.search_work() + refused_.search_work() + wanted_.search_work();
}

HostJudge::Ways HostJudge::ways_of(const HostAttrs& host) {
  // The first comparisons are look-ups of a prefix. The others try whole patterns, and cost more.
  constexpr size_t kCheapNames = 8;
  const size_t names = choice_.search_work();
  work_ += names / kNamesPerUnit + (names - std::min(names, kCheapNames));
  if (!choice_.allows_name_and_size(host)) return {};
  const size_t terms = choice_.features_.terms() + choice_.preferred_.terms();
  if (terms != 0) work_ += host.features.size() / kFeaturesPerUnit;
  if (terms < kTermsPerUnit) return choice_.ways_allowing(host.features);
  const auto [known, is_new] = known_.try_emplace(host.features);
  work_ += 1 + (is_new ? terms / kTermsPerUnit : 0);
  if (is_new) known->second = choice_.ways_allowing(host.features);
  return known->second;
}

size_t HostJudge::take_work() { return std::exchange(work_, 0); }

bool is_kind_of(std::string_view has, std::string_view asked) {
  return has.substr(0, asked.size()) == asked &&
         (has.size() == asked.size() || has[asked.size()] == ':');
}

}  // namespace xce

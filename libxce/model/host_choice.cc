#include "libxce/model/host_choice.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace xce {
namespace {

constexpr int kMostDepth = 16;
constexpr size_t kMostWays = 64;
constexpr char kSigns[] = "&|()[]*,!<>= \t\n";

absl::Status named(const char* field, const absl::Status& status) {
  return absl::InvalidArgumentError(absl::StrCat(field, ": ", std::string(status.message())));
}

}  // namespace

// any := all { "|" all }    all := one { "&" one }    one := NAME | "(" any ")" | "[" any "]"
class FeatureRule::Parser {
 public:
  explicit Parser(std::string_view text) : all_(text), text_(text) {}

  absl::StatusOr<FeatureRule> run() {
    FeatureRule rule;
    Node root = any(0);
    if (wrong_.empty() && !text_.empty()) fail("invalid character");
    if (wrong_.empty() && ways_ > kMostWays) fail("too many [a|b] feature combinations");
    if (!wrong_.empty()) {
      return absl::InvalidArgumentError(
          absl::StrCat(wrong_, " at '", std::string(text_.substr(0, 20)), "' in '",
                       std::string(all_.substr(0, 100)), "'; valid example: intel&(ib|opa)"));
    }
    rule.root_ = std::make_shared<const Node>(std::move(root));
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
      node.stride = ways_;
      ways_ = std::min(ways_ * node.parts.size(), kMostWays + 1);
      return node;
    }
    Node node;
    const size_t end = std::min(text_.find_first_of(kSigns), text_.size());
    if (end == 0) fail("the feature's name is missing");
    if (end < text_.size() && text_[end] == '*') fail("counts like *2 are unsupported");
    node.name = std::string(text_.substr(0, end));
    if (wrong_.empty()) text_.remove_prefix(end);
    return node;
  }

  const std::string_view all_;
  std::string_view text_;  // what is left of it
  std::string wrong_;
  size_t ways_ = 1;
};

absl::StatusOr<FeatureRule> FeatureRule::parse(std::string_view text) {
  if (text.empty()) return FeatureRule();
  return Parser(text).run();
}

bool FeatureRule::holds(const Node& node, const std::vector<std::string>& features, size_t way) {
  const auto part_holds = [&](const Node& part) { return holds(part, features, way); };
  switch (node.kind) {
    case Node::kName:
      return std::find(features.begin(), features.end(), node.name) != features.end();
    case Node::kAll: return std::all_of(node.parts.begin(), node.parts.end(), part_holds);
    case Node::kAny: return std::any_of(node.parts.begin(), node.parts.end(), part_holds);
    case Node::kSame: return part_holds(node.parts[way / node.stride % node.parts.size()]);
  }
  return false;
}

bool FeatureRule::allows(const std::vector<std::string>& features, size_t way) const {
  return root_ == nullptr || holds(*root_, features, way);
}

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

bool HostChoice::allows(const HostAttrs& host, size_t way) const {
  if (host.tmp_mb < min_tmp_mb_ || std::max(host.sockets, 1U) < min_sockets_ ||
      (host.cores != 0 ? host.cores : host.cpus) < min_cores_ ||
      std::max(host.threads, 1U) < min_threads_)
    return false;
  return (of_queue_.empty() || of_queue_.contains(host.name)) && !refused_.contains(host.name) &&
         (way < preferred_ways_ ? preferred_.allows(host.features, way)
                                : features_.allows(host.features, way - preferred_ways_));
}

bool HostChoice::allows(const HostAttrs& host) const {
  for (size_t way = 0; way < ways(); ++way)
    if (allows(host, way)) return true;
  return false;
}

bool is_kind_of(std::string_view has, std::string_view asked) {
  return has.substr(0, asked.size()) == asked &&
         (has.size() == asked.size() || has[asked.size()] == ':');
}

}  // namespace xce

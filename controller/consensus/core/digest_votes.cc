#include "controller/consensus/core/digest_votes.h"

namespace xce::consensus {

DigestVotes::Verdict DigestVotes::add(NodeId node, const StateDigest& digest,
                                      const Members& members) {
  if (members.find(node) == nullptr) return {};
  std::map<uint64_t, StateDigest>& own = digests_[node];
  own[digest.index] = digest;
  if (own.size() > kKept) own.erase(own.begin());
  Verdict verdict;
  judge(digest.index, &StateDigest::sample, members, &verdict);
  judge(digest.index, &StateDigest::changes, members, &verdict);
  return verdict;
}

void DigestVotes::judge(uint64_t index, uint64_t StateDigest::*part, const Members& members,
                        Verdict* verdict) const {
  std::map<NodeId, uint64_t> values;
  std::map<uint64_t, size_t> votes;  // by value
  for (const Member& member : members.all) {
    const auto of_member = digests_.find(member.id);
    if (of_member == digests_.end()) continue;
    const auto found = of_member->second.find(index);
    if (found == of_member->second.end() || found->second.*part == 0) continue;
    values[member.id] = found->second.*part;
    votes[found->second.*part] += member.voter ? 1 : 0;
  }
  verdict->differ = verdict->differ || votes.size() > 1;
  for (const auto& [value, count] : votes) {
    if (count <= members.voters() / 2) continue;
    for (const auto& [node, own_value] : values) {
      if (own_value != value) verdict->outvoted.insert(node);
    }
  }
}

}  // namespace xce::consensus

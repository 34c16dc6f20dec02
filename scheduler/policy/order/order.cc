#include "scheduler/policy/order/order.h"

#include <algorithm>
#include <map>
#include <utility>

#include "scheduler/policy/order/class_walk.h"

namespace xce::sched {
namespace {

// The rows of a tree of accounts.
class Rows {
 public:
  Rows(const View& view, int64_t now_ms) : tree_(view.fair_tree(now_ms)) {
    const Accounts& accounts = view.rules().accounts();
    accounts.each([&](const Member& who, const Association& association) {
      NameId above = who.user != 0 ? who.account : accounts.parent(who);
      if (accounts.find({0, above}) == nullptr) above = 0;  // not an account: at the root
      wholes_[above].parts.push_back({&association, who});
      if (!association.parent_shares) wholes_[sharing(accounts, above)].shares += shares_of(association);
      if (above == 0) all_ += tree_.used(who);
    });
  }

  std::vector<ShareRow> run() {
    add(0, 1, wholes_[0].shares, 0);
    return std::move(out_);
  }

 private:
  struct Part {
    const Association* association;
    Member who;
  };
  struct Whole {
    double shares = 0;
    std::vector<Part> parts;
  };
  static uint32_t shares_of(const Association& association) {
    return std::max<uint32_t>(association.shares, 1);
  }

  // The account whose share the members of this one divide; 0: the whole cluster.
  static NameId sharing(const Accounts& accounts, NameId account) {
    NameId found = 0;
    accounts.each_up({0, account}, [&](const Member& who, const Association* association) {
      if (found == 0 && association != nullptr && !association->parent_shares) found = who.account;
    });
    return found;
  }

  // The members of `above` divide `share` into `shares` parts.
  void add(NameId above, double share, double shares, int level) {
    const auto whole = wholes_.find(above);
    if (whole == wholes_.end() || level > kMostLevels) return;
    for (const Part& part : whole->second.parts) {
      ShareRow row;
      row.account = part.association->account;
      row.user = part.association->user;
      row.parent = part.association->parent;
      row.shares = shares_of(*part.association);
      row.parent_shares = part.association->parent_shares;
      row.share = row.parent_shares ? share : share * row.shares / shares;
      row.used_cpu_s = tree_.used(part.who);
      row.used = all_ > 0 ? row.used_cpu_s / all_ : 0;
      out_.push_back(row);
      if (part.who.user != 0) continue;
      const NameId account = part.who.account;
      add(account, row.share, row.parent_shares ? shares : wholes_[account].shares, level + 1);
    }
  }

  static constexpr int kMostLevels = 16;  // should they form a ring
  const FairTree tree_;
  std::map<NameId, Whole> wholes_;  // by account; 0: the root
  double all_ = 0;
  std::vector<ShareRow> out_;
};

}  // namespace

std::vector<InLine> first_in_line(const View& view, int64_t now_ms, size_t most,
                                  const std::map<Member, double>& charges) {
  ClassWalk walk(view, now_ms, charges);
  std::vector<InLine> out;
  while (out.size() < most) {
    const JobClass* const cls = walk.next();
    if (cls == nullptr) break;
    const JobId id = walk.id();
    out.push_back({id, cls->waiting.at(id).tasks, cls->key, walk.standing(), {}});
    if (view.order().weights.any()) out.back().factors = walk.ranking().factors(*cls->key, id);
    walk.follow_record();
  }
  return out;
}

std::vector<ShareRow> share_rows(const View& view, int64_t now_ms) {
  if (!view.rules().accounts().empty()) return Rows(view, now_ms).run();
  std::map<NameId, double> used;
  double all = 0;
  view.usage().fair_share().each(now_ms, [&](const Member& who, double cpu_s) {
    used[who.user] += cpu_s;
    all += cpu_s;
  });
  std::vector<ShareRow> out;
  for (const auto& [user, cpu_s] : used) {
    ShareRow row;
    row.user = view.name(user);
    row.share = 1 / static_cast<double>(used.size());
    row.used_cpu_s = cpu_s;
    row.used = all > 0 ? cpu_s / all : 0;
    out.push_back(row);
  }
  return out;
}

}  // namespace xce::sched

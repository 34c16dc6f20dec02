// An ordered map whose keys are 128-bit hashes. PURE.
//
// Random keys make every level of a large B-tree a cache miss. A large map is therefore split into
// many shallow trees by the first bits of the key, which keeps the order of the keys.
#ifndef XCE_CONTROLLER_STATE_TABLES_HASH_ORDERED_MAP_H_
#define XCE_CONTROLLER_STATE_TABLES_HASH_ORDERED_MAP_H_

#include <cstddef>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "common/base/hash.h"

namespace xce::state {

template <typename Value>
class HashOrderedMap {
 public:
  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

  // Null if the key is absent. Valid until the next set() or erase().
  const Value* find(const Hash128& key) const {
    const Tree& tree = trees_[index_of(key)];
    const auto it = tree.find(key);
    return it == tree.end() ? nullptr : &it->second;
  }

  void set(const Hash128& key, const Value& value) {
    if (trees_[index_of(key)].insert_or_assign(key, value).second) ++size_;
    if (size_ == kTrees && trees_.size() == 1) split();
  }

  void erase(const Hash128& key) { size_ -= trees_[index_of(key)].erase(key); }

  // Calls visit(key, value) in the order of the keys.
  template <typename Visit>
  void for_each(const Visit& visit) const {
    for (const Tree& tree : trees_)
      for (const auto& [key, value] : tree) visit(key, value);
  }

 private:
  static constexpr int kBits = 10;
  static constexpr size_t kTrees = size_t{1} << kBits;

  // The order of Hash128, in the form that is fastest to search.
  struct Order {
    using absl_btree_prefer_linear_node_search = std::true_type;
    [[gnu::always_inline]] bool operator()(const Hash128& x, const Hash128& y) const {
      return x.a != y.a ? x.a < y.a : x.b < y.b;
    }
  };
  using Tree = absl::btree_map<Hash128, Value, Order>;

  size_t index_of(const Hash128& key) const {
    return trees_.size() == 1 ? 0 : key.a >> (64 - kBits);
  }

  void split() {
    const std::vector<Tree> old = std::exchange(trees_, std::vector<Tree>(kTrees));
    for (const auto& entry : old.front()) trees_[index_of(entry.first)].insert(entry);
  }

  std::vector<Tree> trees_ = std::vector<Tree>(1);  // one, or kTrees
  size_t size_ = 0;
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_HASH_ORDERED_MAP_H_

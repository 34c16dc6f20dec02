// A text, a list or a struct that most of its owners leave empty: takes a pointer then, instead of three or
// four words. PURE. Copies share it until one of them is changed: a thousand tasks of an array, and
// every event that tells of them, cost one.
#ifndef XCE_MODEL_TYPES_RARE_H_
#define XCE_MODEL_TYPES_RARE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace xce {

template <typename T>
class Rare {
 public:
  Rare() = default;
  Rare(const Rare& other) : box_(other.box_) {
    if (box_ != nullptr) box_->owners.fetch_add(1, std::memory_order_relaxed);
  }
  Rare(Rare&& other) noexcept : box_(std::exchange(other.box_, nullptr)) {}
  ~Rare() { clear(); }
  Rare& operator=(Rare other) noexcept {
    std::swap(box_, other.box_);
    return *this;
  }
  Rare& operator=(T value) {
    clear();
    if (!value.empty()) box_ = new Box{{1}, std::move(value)};
    return *this;
  }

  operator const T&() const { return get(); }  // NOLINT: it is one
  const T& get() const {
    static const T* const none = new T;
    return box_ == nullptr ? *none : box_->value;
  }
  bool empty() const { return box_ == nullptr; }
  size_t size() const { return get().size(); }
  auto begin() const { return get().begin(); }
  auto end() const { return get().end(); }
  const T* operator->() const { return &get(); }
  decltype(auto) operator[](size_t i) const { return get()[i]; }
  const char* c_str() const { return get().c_str(); }  // of a text
  void clear() {
    Box* const box = std::exchange(box_, nullptr);
    if (box != nullptr && box->owners.fetch_sub(1, std::memory_order_acq_rel) == 1) delete box;
  }
  template <typename Of = T, typename Item = typename Of::value_type>
  void push_back(Item item) {
    if (box_ == nullptr)
      box_ = new Box{{1}, {}};
    else if (box_->owners.load(std::memory_order_acquire) > 1)
      *this = T(box_->value);
    box_->value.push_back(std::move(item));
  }

  friend bool operator==(const Rare& a, const Rare& b) {
    return a.box_ == b.box_ || a.get() == b.get();
  }
  friend bool operator==(const Rare& a, const T& b) { return a.get() == b; }

 private:
  struct Box {
    std::atomic<uint32_t> owners;
    T value;
  };
  Box* box_ = nullptr;  // null: empty
};

}  // namespace xce

#endif  // XCE_MODEL_TYPES_RARE_H_

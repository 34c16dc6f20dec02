// Memory of one result: everything that a C struct points to lives in one arena, which one free
// lets go. No thread of its own; one thread at a time.
#ifndef XCE_LIBXCE_CLIENT_ARENA_H_
#define XCE_LIBXCE_CLIENT_ARENA_H_

#include <cstddef>
#include <cstring>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

namespace xce::client {

class Arena {
 public:
  Arena() = default;
  Arena(const Arena&) = delete;
  Arena& operator=(const Arena&) = delete;

  // n zeroed elements; never null.
  template <typename T>
  T* array(size_t n) {
    static_assert(std::is_trivially_destructible_v<T>);
    return static_cast<T*>(bytes(n * sizeof(T)));
  }
  // A NUL-terminated copy.
  const char* text(const char* from, size_t n) {
    char* to = static_cast<char*>(bytes(n + 1));
    if (n > 0) std::memcpy(to, from, n);  // from may be null then
    return to;
  }
  // Keeps another arena's memory for as long as its own.
  void keep(std::unique_ptr<Arena> other) { kept_.push_back(std::move(other)); }
  // The model value that the result was converted from, for the fields that its C struct lacks.
  // source<T>() must name the type that set_source was given.
  template <typename T>
  void set_source(T value) {
    source_ = std::make_shared<const T>(std::move(value));
  }
  template <typename T>
  const T& source() const {
    return *static_cast<const T*>(source_.get());
  }
  // Zeroed, aligned for anything.
  void* bytes(size_t n) {
    constexpr size_t kAlign = alignof(std::max_align_t);
    n = (n + kAlign - 1) / kAlign * kAlign;
    if (n > left_) {
      const size_t size = n > kBlock ? n : kBlock;
      blocks_.push_back(std::make_unique<char[]>(size));  // zeroed
      next_ = blocks_.back().get();
      left_ = size;
    }
    void* out = next_;
    next_ += n;
    left_ -= n;
    return out;
  }

 private:
  static constexpr size_t kBlock = 4096;
  std::vector<std::unique_ptr<char[]>> blocks_;
  std::vector<std::unique_ptr<Arena>> kept_;
  std::shared_ptr<const void> source_;
  char* next_ = nullptr;
  size_t left_ = 0;
};

// A result of n Ts for a C caller: its arena is found again by the hidden word before it.
template <typename T>
struct ArenaResult {
  Arena* arena;
  T* items;
};

template <typename T>
ArenaResult<T> new_result(size_t n) {
  constexpr size_t kHeader = alignof(std::max_align_t);
  auto arena = std::make_unique<Arena>();
  char* memory = static_cast<char*>(arena->bytes(kHeader + n * sizeof(T)));
  Arena* raw = arena.release();
  std::memcpy(memory, &raw, sizeof raw);
  return {raw, reinterpret_cast<T*>(memory + kHeader)};
}

// The arena of a result of new_result.
inline Arena* arena_of(const void* items) {
  Arena* arena;
  std::memcpy(&arena, static_cast<const char*>(items) - alignof(std::max_align_t), sizeof arena);
  return arena;
}

// Frees a result of new_result; null is fine.
inline void free_result(void* items) {
  if (items != nullptr) delete arena_of(items);
}

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_ARENA_H_

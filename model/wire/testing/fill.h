// Fills a message with random values, field by field, by what its schema says: a field that is new
// is filled without anybody having to think of it.
#ifndef XCE_MODEL_WIRE_TESTING_FILL_H_
#define XCE_MODEL_WIRE_TESTING_FILL_H_

#include <capnp/dynamic.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace xce::wire {

// Values that make sense in a field, by its name: "Gres.name", or "name" in any struct. Of a field
// that is a struct: whether it is there.
struct Vocabulary {
  std::map<std::string, std::vector<uint64_t>> numbers;
  std::map<std::string, std::vector<std::string>> texts;
};

class Filler {
 public:
  // items, text_bytes: the longest list and text. Most are much shorter, some are as long.
  Filler(uint64_t seed, size_t items, size_t text_bytes)
      : random_(seed), items_(items), text_bytes_(text_bytes) {}

  // From now on one field in `odd` gets any value; the others get one of the vocabulary, or stay as
  // they are where it has none. bytes: of all that is filled from now on, about.
  void speak(const Vocabulary* words, uint64_t odd, size_t bytes) {
    words_ = words;
    odd_ = odd;
    left_ = bytes;
  }

  // The next choices are made by these bytes, one each, for a fuzzer to change; then by chance.
  void choose(std::string bytes) {
    choices_ = std::move(bytes);
    chosen_ = 0;
  }

  // Every field; of a union one member.
  void fill(capnp::DynamicStruct::Builder to);
  // Of a union this member.
  void fill(capnp::DynamicStruct::Builder to, const char* member);
  uint64_t upto(uint64_t n) { return n == 0 ? 0 : next() % n; }

 private:
  // Of so many items or bytes of `size` bytes each.
  size_t length(size_t most, size_t size);
  void fill(capnp::DynamicStruct::Builder to, capnp::StructSchema::Field field);
  void fill(capnp::DynamicList::Builder to, capnp::Type element, const std::string& name);
  capnp::DynamicValue::Reader number(capnp::Type type, uint64_t bits);
  capnp::DynamicValue::Reader number(capnp::Type type) { return number(type, next() >> upto(64)); }
  std::string text();
  const std::vector<uint64_t>* numbers_for(const std::string& name) const;
  const std::vector<std::string>* texts_for(const std::string& name) const;

  uint64_t next() {
    return chosen_ == choices_.size()
               ? random_()
               : std::mt19937_64(static_cast<unsigned char>(choices_[chosen_++]))();
  }

  std::mt19937_64 random_;
  std::string choices_;
  size_t chosen_ = 0;
  const size_t items_, text_bytes_;
  int depth_ = 0;
  const Vocabulary* words_ = nullptr;  // null: every field gets any value
  uint64_t odd_ = 1;
  size_t left_ = SIZE_MAX;
};

}  // namespace xce::wire

#endif  // XCE_MODEL_WIRE_TESTING_FILL_H_

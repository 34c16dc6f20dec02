// Records: how the worker and its shepherds write what must survive to disk.
//
// A record is a list of (name, bytes) fields in a frame {magic, length, CRC32C of the body}. Files
// of records are append-only; a reader takes whole records from the start and stops at the first
// that is not whole: a torn tail, or the zeros that a preallocated file ends with. Computes only;
// the callers read and write.
#ifndef XCE_WORKER_COMMON_RECORD_H_
#define XCE_WORKER_COMMON_RECORD_H_

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "model/types/coded_text.h"

namespace xce::worker {

// One record. Fields keep their order and may repeat (lists).
class Record {
 public:
  // By its type: a text, a number, or a list, which gets a field for each item.
  template <typename T>
  void add(std::string_view name, const T& value) {
    if constexpr (std::is_convertible_v<T, std::string_view>)
      fields_.emplace_back(name, std::string_view(value));
    else if constexpr (std::is_arithmetic_v<T>)
      fields_.emplace_back(name, std::to_string(value));
    else
      for (const auto& item : value) add(name, item);
  }
  template <typename T>
  void get(std::string_view name, T* value) const {
    if constexpr (std::is_same_v<T, std::string>) {
      *value = text(name);
    } else if constexpr (std::is_arithmetic_v<T>) {
      *value = static_cast<T>(std::is_signed_v<T> ? number(name) : unsigned_number(name));
    } else if constexpr (std::is_same_v<T, std::vector<std::string>>) {
      *value = list(name);
    } else {
      value->clear();
      for (const std::string& item : list(name))
        value->push_back(std::strtoull(item.c_str(), nullptr, 10));
    }
  }

  // The text is the field NAME. The code is in NAME_code and NAME_arguments, which records from
  // before 0.5 lack.
  void add(std::string_view name, const CodedText& value);
  void get(std::string_view name, CodedText* value) const;

  // The first field of that name, or "" / 0.
  std::string_view text(std::string_view name) const;
  int64_t number(std::string_view name) const;
  uint64_t unsigned_number(std::string_view name) const;
  std::vector<std::string> list(std::string_view name) const;

  // The record in its frame, to be appended to a file.
  std::string encode() const;

 private:
  friend size_t decode_records(std::string_view bytes, std::vector<Record>* out);
  std::vector<std::pair<std::string, std::string>> fields_;
};

// Appends the whole records at the start of `bytes` to `out` and returns how many bytes they take;
// what follows is torn, damaged or zeros.
size_t decode_records(std::string_view bytes, std::vector<Record>* out);

}  // namespace xce::worker

#endif  // XCE_WORKER_COMMON_RECORD_H_

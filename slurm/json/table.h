// Tables of JSON keys. One table describes a kind of object in every version of Slurm's REST API,
// and gives both the object's text and its schema. No I/O; any thread.
#ifndef XCE_SLURM_JSON_TABLE_H_
#define XCE_SLURM_JSON_TABLE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/json/json.h"

namespace xce::slurm::json {

// A version is the last number of its name: 42 is v0.0.42.
inline constexpr int kFirstVersion = 40, kLastVersion = 46;
std::string version_name(int version);
std::optional<int> find_version(std::string_view name);

struct Versions {
  int first = kFirstVersion, last = kLastVersion;
};
constexpr Versions since(int version) { return {version, kLastVersion}; }
constexpr Versions until(int version) { return {kFirstVersion, version}; }

// A number that Slurm wraps in an object, because it may be unset or infinite.
using Optional = std::optional<int64_t>;
inline constexpr int64_t kInfinite = std::numeric_limits<int64_t>::max();
inline Optional only_if(bool set, int64_t number) { return set ? Optional(number) : std::nullopt; }
inline Optional unset_if_zero(int64_t number) { return only_if(number != 0, number); }
inline Optional infinite_if_zero(int64_t number) { return number == 0 ? kInfinite : number; }

// Appends values to a JSON text.
struct Writer {
  int version = kLastVersion;
  std::string json = {};

  void text(std::string_view value);  // bytes that are not UTF-8 become U+FFFD
  void texts(const std::vector<std::string>& values);
  void flag(std::string_view value);  // a list with this text, or an empty list for ""
  void integer(int64_t value);
  void number(double value);
  void boolean(bool value);
  void optional(Optional value);
  void optional_number(std::optional<double> value);
  // Starts the next item of a list.
  void separate();
};

class TableBase;

enum class Kind {
  kText,
  kTexts,
  kInteger,
  kNumber,
  kBoolean,
  kOptional,
  kOptionalNumber,
  kObject,
  kObjectOrNull,
  kList,
};

struct Shape {
  Kind kind;
  const char* constant = nullptr;  // the JSON text, if it is the same for all rows
  const TableBase* of = nullptr;   // describes an object, or the items of a list
};

// Returns the OpenAPI schema, and adds the schemas that it refers to to `named`.
JsonRequest schema_of(const Shape& shape, int version, JsonRequest* named);

// The part of a Table that does not depend on the type of its rows.
class TableBase {
 public:
  // As schema_of().
  JsonRequest schema(int version, JsonRequest* named) const;

 protected:
  struct Entry {
    std::string path;
    Shape shape;
    Versions versions;
    size_t key;  // its position in the table
  };
  // An object's text: fixed pieces, each followed by the value of a key, and a fixed end.
  struct Layout {
    std::vector<std::pair<std::string, size_t>> pieces;
    std::string end;
  };

  explicit TableBase(const char* name) : name_(name) {}
  void add(const char* paths, const Shape& shape, Versions versions, size_t key);
  void finish();
  const Layout& layout(int version) const { return layouts_.at(version - kFirstVersion); }

 private:
  Layout lay_out(int version) const;

  const char* name_;
  std::vector<Entry> entries_;
  std::array<Layout, kLastVersion - kFirstVersion + 1> layouts_;
};

template <typename Row>
struct Value {
  using Write = void (*)(const Row& row, Writer& out);
  // NOLINTNEXTLINE(google-explicit-constructor): a constant Shape is a whole value
  Value(Shape its_shape, Write its_write = nullptr) : shape(its_shape), write(its_write) {}

  Shape shape;
  Write write;
};

template <typename Row>
struct Key {
  // "time/start" is the key "start" in the object "time". Spaces separate keys with the same value.
  const char* paths;
  Value<Row> value;
  Versions versions = {};
};

// Keys are written in alphabetical order.
template <typename Row>
class Table : public TableBase {
 public:
  // `name` is that of the schema.
  Table(const char* name, const std::vector<Key<Row>>& keys) : TableBase(name) {
    for (const Key<Row>& key : keys) {
      add(key.paths, key.value.shape, key.versions, writes_.size());
      writes_.push_back(key.value.write);
    }
    finish();
  }

  void write(const Row& row, Writer& out) const {
    const Layout& object = layout(out.version);
    for (const auto& piece : object.pieces) {
      out.json += piece.first;
      writes_[piece.second](row, out);
    }
    out.json += object.end;
  }

  // The rows with commas between them.
  std::string items(const std::vector<Row>& rows, int version) const {
    Writer out{version};
    for (const Row& row : rows) {
      out.separate();
      write(row, out);
    }
    return std::move(out.json);
  }

  void write_list(const std::vector<Row>& rows, Writer& out) const {
    out.json += "[" + items(rows, out.version) + "]";
  }

 private:
  std::vector<typename Value<Row>::Write> writes_;
};

// The same JSON text with one value per line.
// For a text in parts, `open` carries the number of open brackets from one to the next.
std::string indented(std::string_view compact, size_t* open = nullptr);

}  // namespace xce::slurm::json

#endif  // XCE_SLURM_JSON_TABLE_H_

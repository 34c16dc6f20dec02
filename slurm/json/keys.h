// What the files with tables share: the notation for values, and the tables that others nest.
#ifndef XCE_SLURM_JSON_KEYS_H_
#define XCE_SLURM_JSON_KEYS_H_

#include <cstdint>

#include "slurm/display/host_rows.h"
#include "slurm/display/json.h"
#include "slurm/json/contents.h"
#include "slurm/json/table.h"

// Each takes an expression of `row`.
// clang-format off
#define XCE_JSON_VALUE(kind, table, ...) \
  {Shape{Kind::kind, nullptr, table},    \
   []([[maybe_unused]] const auto& row, Writer& out) { __VA_ARGS__; }}
// clang-format on
#define AS_TEXT(...) XCE_JSON_VALUE(kText, nullptr, out.text(__VA_ARGS__))
#define AS_TEXTS(...) XCE_JSON_VALUE(kTexts, nullptr, out.texts(__VA_ARGS__))
#define AS_FLAG(...) XCE_JSON_VALUE(kTexts, nullptr, out.flag(__VA_ARGS__))
#define AS_INTEGER(...) XCE_JSON_VALUE(kInteger, nullptr, out.integer(__VA_ARGS__))
#define AS_NUMBER(...) XCE_JSON_VALUE(kNumber, nullptr, out.number(__VA_ARGS__))
#define AS_BOOLEAN(...) XCE_JSON_VALUE(kBoolean, nullptr, out.boolean(__VA_ARGS__))
#define AS_OPTIONAL(...) XCE_JSON_VALUE(kOptional, nullptr, out.optional(__VA_ARGS__))
#define AS_OPTIONAL_NUMBER(...) \
  XCE_JSON_VALUE(kOptionalNumber, nullptr, out.optional_number(__VA_ARGS__))
#define AS_OBJECT(table, ...) XCE_JSON_VALUE(kObject, &table(), table().write(__VA_ARGS__, out))
#define AS_LIST(table, ...) XCE_JSON_VALUE(kList, &table(), table().write_list(__VA_ARGS__, out))

namespace xce::slurm::json {

// Slurm's values for what XCE does not have.
inline constexpr Shape kNoText{Kind::kText, R"("")"};
inline constexpr Shape kNoTexts{Kind::kTexts, "[]"};
inline constexpr Shape kZero{Kind::kInteger, "0"};
inline constexpr Shape kOne{Kind::kInteger, "1"};
inline constexpr Shape kFalse{Kind::kBoolean, "false"};
inline constexpr Shape kEmptyObject{Kind::kObject, "{}"};
inline constexpr Shape kEmptyList{Kind::kList, "[]"};
inline constexpr Shape kNotSet{Kind::kOptional, R"({"set":false,"infinite":false,"number":0})"};
inline constexpr Shape kSetToZero{Kind::kOptional, R"({"set":true,"infinite":false,"number":0})"};
inline constexpr Shape kNoLimit{Kind::kOptional, R"({"set":false,"infinite":true,"number":0})"};

inline int64_t minutes_of(int64_t seconds) { return (seconds + 59) / 60; }

const Table<Tres>& tres_table();

// The table that describes a subject's items, for each file with tables. Null: it is another
// file's.
const TableBase* job_table_of(Subject subject);
const TableBase* host_table_of(Subject subject);
const TableBase* account_table_of(Subject subject);
const TableBase* cluster_table_of(Subject subject);

}  // namespace xce::slurm::json

#endif  // XCE_SLURM_JSON_KEYS_H_

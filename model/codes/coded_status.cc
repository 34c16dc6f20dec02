#include "model/codes/coded_status.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"

namespace xce {
namespace {

constexpr char kCodeKey[] = "xce/code";

std::string argument_key(size_t position) { return absl::StrCat("xce/argument/", position); }

}  // namespace

absl::Status coded_status(absl::StatusCode kind, const CodedText& value) {
  absl::Status status(kind, value.text());
  status.SetPayload(kCodeKey, absl::Cord(value.code()));
  for (size_t i = 0; i < value.arguments().size(); ++i) {
    status.SetPayload(argument_key(i), absl::Cord(value.arguments()[i]));
  }
  return status;
}

CodedText coded_text_of(const absl::Status& status) {
  std::vector<std::string> arguments;
  while (const auto argument = status.GetPayload(argument_key(arguments.size()))) {
    arguments.emplace_back(*argument);
  }
  return {std::string(status.message()),
          std::string(status.GetPayload(kCodeKey).value_or(absl::Cord())), std::move(arguments)};
}

CodedText coded_text_of(const absl::Status& status, code::Code<1> otherwise) {
  const CodedText value = coded_text_of(status);
  return value.code().empty() ? otherwise(value) : value;
}

}  // namespace xce

// A refusal or a reason: a code with arguments, and its text for people. PURE.
//
// model/codes/ defines the codes and makes these values. Logic reads the code, never the text. A
// text from an earlier release has no code. The value is immutable, and its copies share it.
#ifndef XCE_MODEL_TYPES_CODED_TEXT_H_
#define XCE_MODEL_TYPES_CODED_TEXT_H_

#include <cstddef>
#include <ostream>  // pure: operator<< writes only to the stream of its caller
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/utf8.h"
#include "model/types/rare.h"

namespace xce {

inline constexpr size_t kMaxCodeBytes = 64;
inline constexpr size_t kMaxCodeArguments = 16;

class CodedText {
 public:
  CodedText() = default;
  // NOLINTNEXTLINE(google-explicit-constructor): a text without a code
  CodedText(std::string text) { parts_ = Parts{std::move(text), {}, {}}; }
  CodedText(const char* text) : CodedText(std::string(text)) {}  // NOLINT: as above
  CodedText(std::string text, std::string code, std::vector<std::string> arguments) {
    parts_ = Parts{std::move(text), std::move(code), std::move(arguments)};
  }

  const std::string& text() const { return parts_->text; }
  operator const std::string&() const { return text(); }  // NOLINT: for whatever prints it
  const std::string& code() const { return parts_->code; }
  const std::vector<std::string>& arguments() const { return parts_->arguments; }
  bool empty() const { return parts_.empty(); }
  void clear() { parts_.clear(); }

  // Whether it has one of these codes, such as code::kNoSuchJob.
  template <typename... Codes>
  bool is(const Codes&... codes) const {
    return ((code() == codes.name) || ...);
  }

  // The same code with a text that was shortened or extended. No argument is longer than that text.
  CodedText with_text(std::string text) const {
    std::vector<std::string> kept = arguments();
    for (std::string& argument : kept) argument = utf8::cut(argument, text.size());
    return {std::move(text), code(), std::move(kept)};
  }

  friend bool operator==(const CodedText& a, const CodedText& b) { return a.parts_ == b.parts_; }
  friend bool operator!=(const CodedText& a, const CodedText& b) { return !(a == b); }
  // These compare only the text.
  friend bool operator==(const CodedText& a, const std::string& b) { return a.text() == b; }
  friend bool operator==(const CodedText& a, const char* b) { return a.text() == b; }
  friend bool operator!=(const CodedText& a, const std::string& b) { return a.text() != b; }
  friend bool operator!=(const CodedText& a, const char* b) { return a.text() != b; }
  friend std::ostream& operator<<(std::ostream& out, const CodedText& value) {
    return out << value.text();
  }

 private:
  struct Parts {
    std::string text, code;
    std::vector<std::string> arguments;

    bool empty() const { return text.empty() && code.empty(); }
    friend bool operator==(const Parts& a, const Parts& b) {
      return a.text == b.text && a.code == b.code && a.arguments == b.arguments;
    }
  };

  Rare<Parts> parts_;
};

}  // namespace xce

#endif  // XCE_MODEL_TYPES_CODED_TEXT_H_

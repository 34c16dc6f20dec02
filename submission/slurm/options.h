// The options of Slurm's commands as tables, and what was given of them. PURE.
#ifndef XCE_SUBMISSION_SLURM_OPTIONS_H_
#define XCE_SUBMISSION_SLURM_OPTIONS_H_

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace xce::slurm {

enum class Effect {
  kHonoured,
  kHarmless,  // accepted; it cannot change the result
  kRefused,   // it would change where, when or how much, and XCE cannot: `note` says what to use
  kOnlySome,  // the same, but `values`, which ask for what XCE does anyway, are accepted
  kWarned,    // values other than `values` print a warning and have no effect
  kSpelling,  // another name of the option that `note` names
};

struct Option {
  const char* name;  // without its dashes
  char letter;       // '\0': none
  enum Value { kNo, kNeeded, kMay } value;
  Effect effect = Effect::kHonoured;
  const char* variable = "";  // after the command's beginning: "FORMAT" of SQUEUE_FORMAT
  const char* note = "";      // what it does; of a refused one: what to use instead
  const char* values = "";    // separated by commas; see kOnlySome and kWarned
  const char* heading = "Valid <OPTION> values are";  // of its section in --help
};

// Stands among the options where the next part of a heterogeneous job begins.
inline constexpr char kNextPart[] = "hetjob";

// What was given, in the order in which it counts: later ones win.
class Given {
 public:
  // Options without a value have the text "".
  void add(std::string option, std::string text = "") {
    options_.emplace_back(std::move(option), std::move(text));
  }
  // Those of `later` count after these; its words are the words. If either has several parts, this
  // holds for each part, and the last part of `later` also applies to all further ones.
  void add(const Given& later);
  // The options between the kNextPart marks. There is at least one part. None has words.
  std::vector<Given> parts() const;
  // The reverse, with the words of the last part.
  static Given of_parts(const std::vector<Given>& parts);
  // Without the options of this name that came from variables.
  Given without_inherited(std::string_view option) const;
  // With only those that did not, and the words.
  Given only_typed() const;
  bool has(std::string_view option) const {
    for (const auto& [name, text] : options_)
      if (name == option) return true;
    return false;
  }
  // As given last; "": not at all.
  std::string text(std::string_view option) const {
    std::string last;
    for (const auto& [name, text] : options_)
      if (name == option) last = text;
    return last;
  }
  // Each time, for options that add up.
  std::vector<std::string> texts(std::string_view option) const {
    std::vector<std::string> all;
    for (const auto& [name, text] : options_)
      if (name == option) all.push_back(text);
    return all;
  }
  const std::vector<std::pair<std::string, std::string>>& options() const { return options_; }

  // The options so far come from variables, which a job may have left behind.
  void mark_inherited() { inherited_ = options_.size(); }
  // Whether it was given other than by such a variable.
  bool typed(std::string_view option) const {
    for (size_t i = inherited_; i < options_.size(); ++i)
      if (options_[i].first == option) return true;
    return false;
  }
  // Changes the name and text of the n-th option.
  void replace(size_t n, std::string option, std::string text) {
    options_[n] = {std::move(option), std::move(text)};
  }

  std::vector<std::string> words;  // that are no options

 private:
  size_t inherited_ = 0;
  std::vector<std::pair<std::string, std::string>> options_;
};

// All that Slurm accepts up to release 25.11.
std::vector<Option> sbatch_options();
std::vector<Option> srun_options();
std::vector<Option> salloc_options();
std::vector<Option> scancel_options();

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_OPTIONS_H_

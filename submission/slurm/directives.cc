#include "submission/slurm/directives.h"

#include <algorithm>
#include <climits>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "common/base/status_macros.h"
#include "common/base/utf8.h"
#include "model/text/script.h"

namespace xce::slurm {
namespace {

using LineWords = std::vector<std::string>;
constexpr int kForeignCommands = 100;

absl::Status line_error(int number, const std::string& what) {
  return absl::InvalidArgumentError(absl::StrCat(number, ": ", what.substr(0, 200)));
}

// Splits at blanks. Quotes and backslashes protect characters, and # begins a comment anywhere.
std::optional<LineWords> split_directive(std::string_view line) {
  LineWords words;
  bool in_word = false;
  char quote = 0;
  for (size_t i = 0; i < line.size() && (quote != 0 || line[i] != '#'); ++i) {
    const char c = line[i];
    if (quote == 0 && absl::ascii_isspace(c)) {
      in_word = false;
      continue;
    }
    if (!std::exchange(in_word, true)) words.emplace_back();
    if (c == '\\') {
      if (++i < line.size()) words.back() += line[i];
    } else if (c == quote || (quote == 0 && (c == '"' || c == '\''))) {
      quote = quote == 0 ? c : '\0';
    } else {
      words.back() += c;
    }
  }
  return quote == 0 ? std::optional(std::move(words)) : std::nullopt;
}

absl::StatusOr<std::vector<ScriptLine>> marked_lines(std::string_view script,
                                                     std::initializer_list<std::string_view> marks,
                                                     int commands) {
  std::vector<ScriptLine> lines;
  for (int number = 1; !script.empty() && commands > 0; ++number) {
    const std::string_view line = script.substr(0, script.find('\n'));
    script.remove_prefix(std::min(line.size() + 1, script.size()));
    const std::string_view text = cli::after_blanks(line);
    if (!text.empty() && text[0] != '#') --commands;
    for (const std::string_view mark : marks) {
      if (line.substr(0, mark.size()) != mark) continue;
      if (!utf8::is_valid(line)) return line_error(number, cli::kOptionLineNotUtf8);
      std::optional<LineWords> words =
          split_directive(cli::with_plain_blanks(line.substr(mark.size())));
      if (!words) return line_error(number, "a quote is not closed");
      if (!words->empty()) lines.push_back({number, *std::move(words), ""});
    }
  }
  return lines;
}

void ignore_part(const std::string& part, ScriptLine* line) {
  absl::StrAppend(&line->warning, line->warning.empty() ? "" : " ", part.substr(0, 100));
}

// "nodes=2:ppn=4" and "select=2:ncpus=8:mpiprocs=4:mem=1gb" as names and values.
std::map<std::string, std::string> pbs_resources(const std::string& list) {
  std::map<std::string, std::string> all;
  for (const std::string& item : LineWords(absl::StrSplit(list, ',', absl::SkipEmpty()))) {
    const bool nested = absl::StartsWith(item, "nodes=") || absl::StartsWith(item, "select=");
    const std::string colons = absl::StrReplaceAll(item, {{"+ppn=", ":ppn="}});
    for (const std::string& part :
         nested ? LineWords(absl::StrSplit(colons, ':')) : LineWords{item}) {
      all.insert(
          std::pair<std::string, std::string>(absl::StrSplit(part, absl::MaxSplits('=', 1))));
    }
  }
  return all;
}

void translate_pbs_resources(const std::string& list, ScriptLine* out) {
  const std::map<std::string, std::string> options = {{"walltime", "--time="},
                                                      {"cput", "--time="},
                                                      {"pcput", "--time="},
                                                      {"mem", "--mem="},
                                                      {"file", "--tmp="},
                                                      {"nice", "--nice="},
                                                      {"select", "--nodes="},
                                                      {"proc", "--constraint="},
                                                      {"naccelerators", "--gres=gpu:"},
                                                      {"mppwidth", "--ntasks="},
                                                      {"mppnodes", "--nodelist="},
                                                      {"mppdepth", "--cpus-per-task="},
                                                      {"ncpus", "--mincpus="},
                                                      {"mpiprocs", "--ntasks-per-node="},
                                                      {"mppnppn", "--ntasks-per-node="}};
  std::map<std::string, std::string> all = pbs_resources(list);
  const auto number = [&all](const char* name) {
    uint32_t value = 0;
    return all.count(name) != 0 && absl::SimpleAtoi(all[name], &value) ? uint64_t{value} : 0;
  };
  const uint64_t nodes = number("nodes"), per_node = number("ppn");
  const uint64_t cpus = number("ncpus"), processes = number("mpiprocs");
  if (processes != 0 && cpus > processes && cpus % processes == 0) {
    out->words.push_back(absl::StrCat("--cpus-per-task=", cpus / processes));
  }
  for (const auto& [name, value] : all) {
    if (const auto option = options.find(name); option != options.end()) {
      out->words.push_back(option->second + value);
    } else if (name == "nodes") {
      out->words.push_back(nodes != 0 ? "--nodes=" + value
                                      : "--nodelist=" + absl::StrReplaceAll(value, {{"+", ","}}));
    } else if (name == "ppn") {
      out->words.push_back(absl::StrCat("--ntasks=", std::max<uint64_t>(nodes, 1) * per_node));
    } else {
      ignore_part(name, out);
    }
  }
}

void translate_pbs_option(const std::string& option, const std::string& value, ScriptLine* out) {
  if (option == "-l") return translate_pbs_resources(value, out);
  if (option == "-W" && absl::StartsWith(value, "depend=")) {
    out->words.push_back("--dependency=" + value.substr(value.find('=') + 1));
  } else if (option == "-m") {
    for (const auto& [letter, type] : {std::pair('a', "FAIL"), {'b', "BEGIN"}, {'e', "END"}}) {
      if (absl::StrContains(value, letter))
        out->words.push_back(absl::StrCat("--mail-type=", type));
    }
  } else if (option != "-j" && option != "-V") {  // these two are what sbatch does anyway
    ignore_part(option, out);
  }
}

struct Dialect {
  std::string_view mark;
  std::map<std::string, std::string> options;  // one that ends with = takes a value
  LineWords other_flags;                       // untranslated options that take no value
};

absl::StatusOr<ScriptLine> translate(const Dialect& dialect, const ScriptLine& line) {
  ScriptLine out{line.number, {}, ""};
  const LineWords& flags = dialect.other_flags;
  for (size_t i = 0; i < line.words.size(); ++i) {
    const std::string& word = line.words[i];
    if (word.size() < 2 || word[0] != '-') return line_error(line.number, word);
    const std::string option = dialect.options.count(word) != 0 ? word : word.substr(0, 2);
    const auto known = dialect.options.find(option);
    const bool is_known = known != dialect.options.end();
    const bool is_flag = is_known ? !absl::StrContains(known->second, '=')
                                  : std::count(flags.begin(), flags.end(), option) != 0;
    std::string value = word.substr(option.size());
    if (!is_flag && value.empty() && i + 1 < line.words.size()) value = line.words[++i];
    if (dialect.mark == "#BSUB" && option == "-W" && absl::StrContains(value, ':')) value += ":00";
    if (dialect.mark == "#BSUB" && option == "-n") value.erase(0, value.find(',') + 1);
    if (is_known) {
      out.words.push_back(known->second + value);
    } else if (dialect.mark == "#PBS") {
      translate_pbs_option(option, value, &out);
    } else {
      ignore_part(word, &out);
    }
  }
  return out;
}

}  // namespace

absl::StatusOr<std::vector<ScriptLine>> sbatch_lines(std::string_view script) {
  return marked_lines(script, {"#SBATCH", "#SLURM"}, 1);
}

absl::StatusOr<std::vector<ScriptLine>> foreign_lines(std::string_view script) {
  const Dialect lsf = {"#BSUB",
                       {{"-cwd", "--chdir="},
                        {"-e", "--error="},
                        {"-J", "--job-name="},
                        {"-m", "--nodelist="},
                        {"-M", "--mem-per-cpu="},
                        {"-n", "--ntasks="},
                        {"-o", "--output="},
                        {"-q", "--partition="},
                        {"-W", "--time="},
                        {"-x", "--exclusive"}},
                       {"-B", "-N", "-r"}};
  const Dialect pbs = {"#PBS",
                       {{"-a", "--begin="},
                        {"-A", "--account="},
                        {"-e", "--error="},
                        {"-h", "--hold"},
                        {"-J", "--array="},
                        {"-t", "--array="},
                        {"-M", "--mail-user="},
                        {"-N", "--job-name="},
                        {"-o", "--output="},
                        {"-p", "--nice="},
                        {"-q", "--partition="},
                        {"-v", "--export=ALL,"}},
                       {"-V", "-I", "-z"}};
  std::vector<ScriptLine> all;
  for (const Dialect* dialect : {&lsf, &pbs}) {
    ASSIGN_OR_RETURN(const auto lines, marked_lines(script, {dialect->mark}, kForeignCommands));
    if (!all.empty() && !lines.empty()) {  // a script is read in one dialect
      all.push_back(
          {lines[0].number, {}, "all #PBS lines, because the script also has #BSUB lines"});
      break;
    }
    for (const ScriptLine& line : lines) {
      ASSIGN_OR_RETURN(ScriptLine translated, translate(*dialect, line));
      all.push_back(std::move(translated));
    }
  }
  return all;
}

absl::StatusOr<std::string> insert_buffer_file(std::string_view script, std::string_view text) {
  const auto directives = marked_lines(text, {"#BB", "#DW"}, INT_MAX);
  if (!directives.ok() || !directives->empty()) {
    return absl::InvalidArgumentError(
        "--bbf: burst buffers are not supported; copy the files from within the job script");
  }
  const size_t end = std::min(script.find('\n'), script.size());
  return std::string(script.substr(0, end)).append("\n").append(text).append(script.substr(end));
}

}  // namespace xce::slurm

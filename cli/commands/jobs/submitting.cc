#include "cli/commands/jobs/submitting.h"

#include <sys/stat.h>
#include <unistd.h>
#include <xce/config.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <iostream>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "common/base/status_macros.h"
#include "model/text/script.h"
#include "model/text/words.h"
#include "submission/inheritance/inheritance.h"
#include "submission/native/pasted_dashes.h"
#include "submission/native/sample_sheet.h"

namespace xce::cli {
namespace {

// Reads to the end, or until there are more than `most` bytes.
std::string read_beyond(std::istream& in, size_t most) {
  std::string bytes;
  char buffer[65536];
  while (in && bytes.size() <= most) {
    in.read(buffer, sizeof(buffer));
    bytes.append(buffer, static_cast<size_t>(in.gcount()));
  }
  return bytes;
}

// Whether a program's name is most likely a whole command line in quotes.
bool is_shell_line(const std::string& word) {
  const auto exists = [](const std::string& path) { return ::access(path.c_str(), F_OK) == 0; };
  const size_t blank = word.find_first_of(" \t\n");
  const bool has_operator = word.find_first_of("|;&<>") != std::string::npos;
  if ((blank == std::string::npos && !has_operator) || exists(word)) return false;
  const std::string first = word.substr(0, blank);
  return has_operator || first.find('/') == std::string::npos || exists(first);
}

std::string shell_advice(const std::string& line) {
  return absl::StrCat("to have a shell run it, write -- sh -c '",
                      printable(absl::StrReplaceAll(line, {{"'", "'\\''"}})), "'");
}

std::string missing_script_advice(const std::vector<std::string>& words) {
  if (std::string dash = pasted_dash_advice(words[0]); !dash.empty()) return dash;
  if (is_shell_line(words[0])) return "; check the name, or " + shell_advice(words[0]);
  return "; check the name, or write '-- " + absl::StrJoin(words, " ") + "' to run a command";
}

absl::StatusOr<std::string> read_script(const std::vector<std::string>& words) {
  const std::string& path = words[0];
  if (path == "-") return read_beyond(std::cin, XCE_MAX_SCRIPT_BYTES);
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0) {
    const int error = errno;
    const std::string advice =
        error == ENOENT ? missing_script_advice(words) : "; check its permissions";
    return absl::InvalidArgumentError(
        absl::StrCat("cannot read the script ", path, ": ", std::strerror(error), advice));
  }
  if (S_ISDIR(info.st_mode)) {
    return absl::InvalidArgumentError(absl::StrCat(path, " is a directory, not a script"));
  }
  std::ifstream in(path, std::ios::binary);
  if (!in) {
    return absl::InvalidArgumentError(absl::StrCat(
        "cannot read the script ", path, ": ", std::strerror(errno), "; check its permissions"));
  }
  return read_beyond(in, XCE_MAX_SCRIPT_BYTES);
}

absl::Status read_sheet(const SubmitOptions& options, Submission* job) {
  const std::string path = options.texts("--sheet").back();
  std::ifstream file;
  if (path != "-") file.open(path, std::ios::binary);
  std::istream& in = path == "-" ? std::cin : file;
  const std::string bytes = read_beyond(in, kMaxSheetBytes);
  if (in.bad() || (path != "-" && !file.is_open())) {
    return absl::InvalidArgumentError(
        absl::StrCat("cannot read the sample sheet ", path, ": ", std::strerror(errno)));
  }
  int header_line = 0;
  const std::string name = path == "-" ? "standard input" : path;
  ASSIGN_OR_RETURN(SampleSheet sheet,
                   read_sample_sheet(name, bytes, options.has("--array"), &header_line));
  job->set_sheet(std::move(sheet), header_line);
  return absl::OkStatus();
}

}  // namespace

absl::Status prepare(const Context& context, SubmitOptions options, Submission* job,
                     bool inside_a_job) {
  const Tail& tail = context.tail;
  if (tail.words.empty()) {
    return absl::InvalidArgumentError(
        "nothing to run; specify a script, or a command after --, as in 'xce submit -- hostname'");
  }
  if (tail.after_dashes) {
    if (is_shell_line(tail.words[0])) {
      return absl::InvalidArgumentError("the quoted command would be one program's name; " +
                                        shell_advice(tail.words[0]));
    }
    job->set_what("", tail.words);
  } else {
    const std::string& path = tail.words[0];
    ASSIGN_OR_RETURN(auto script, read_script(tail.words));
    const std::string name = path == "-" ? "the script on standard input" : path;
    const std::string notice = convert_script(name, &script, XCE_MAX_SCRIPT_BYTES);
    if (!notice.empty()) complain(notice);
    RETURN_IF_ERROR(check_script(name, script, XCE_MAX_SCRIPT_BYTES));
    ASSIGN_OR_RETURN(const auto directives, options_of_script(path, script));
    options = merge(options, directives);
    job->set_what(std::move(script), {tail.words.begin() + 1, tail.words.end()});
  }
  RETURN_IF_ERROR(job->set_options(options));
  if (options.has("--sheet")) RETURN_IF_ERROR(read_sheet(options, job));
  job->set_default_name(tail.words[0] == "-" ? "stdin" : tail.words[0]);
  ASSIGN_OR_RETURN(Inheritance own, own_inheritance());
  if (inside_a_job) own.environment.clear();  // a step has its job's
  RETURN_IF_ERROR(job->set_environment(options, own.environment));
  job->set_umask_and_limits(own);
  if (inside_a_job &&
      (options.has("--workdir") ? options.texts("--workdir")[0] : "/").front() == '/')
    return absl::OkStatus();
  const std::string& dir = own.directory;
  job->set_current_dir(dir);
  if (const std::string& script = tail.words[0]; !tail.after_dashes && script != "-" && !inside_a_job)
    job->set_script_path(script[0] == '/' ? script : absl::StrCat(dir, "/", absl::StripPrefix(script, "./")));
  return absl::OkStatus();
}

absl::Status find_awaited(Session& session, Submission* job) {
  const std::vector<DependencyRef> refs = job->dependency_refs();
  for (const DependencyRef& dependency : refs) {
    if (!dependency.job.indices.has_value()) {
      job->add_dependency(dependency.kind, dependency.job.id);
      continue;
    }
    std::vector<std::string> missing;
    ASSIGN_OR_RETURN(const auto jobs, resolve(session, {dependency.job}, &missing));
    if (!missing.empty())
      return absl::NotFoundError(absl::StrCat("there is no job ", missing[0], " to wait for"));
    for (const Resolved& one : jobs)
      job->add_dependency(dependency.kind, one.id, one.id == dependency.job.id);
  }
  return absl::OkStatus();
}

}  // namespace xce::cli

#include "libxce/files/local_files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/files/child.h"
#include "model/files/content.h"
#include "model/files/protocol.h"

namespace xce::files {
namespace {

namespace fs = std::filesystem;

using Names = std::vector<std::string>;

bool has_git_folder(const fs::path& directory) {
  return access((directory / ".git").c_str(), F_OK) == 0;
}

bool is_in_repository(fs::path directory) {
  for (; !has_git_folder(directory); directory = directory.parent_path())
    if (directory == directory.parent_path()) return false;
  return true;
}

// Git's hooks set variables that would name another repository. Its warnings are errors here,
// because they say that files are missing.
absl::StatusOr<ChildEnd> run_git(const std::string& directory, const Names& words) {
  Names args = {"env",      "-u",  "GIT_DIR", "-u",     "GIT_WORK_TREE", "-u", "GIT_INDEX_FILE",
                "LC_ALL=C", "git", "-C",      directory};
  args.insert(args.end(), words.begin(), words.end());
  ASSIGN_OR_RETURN(ChildEnd end, run_child(args));
  if (end.exit_code == 127)
    return absl::NotFoundError("git is needed to leave out the files that it ignores");
  if (end.exit_code <= 1 && !absl::StrContains(end.errors, "could not open directory")) return end;
  return absl::FailedPreconditionError(
      absl::StrCat("git failed: ", absl::StripAsciiWhitespace(end.errors)));
}

absl::StatusOr<Names> ask_git(const std::string& directory, Names options) {
  options.insert(options.end(), {"ls-files", "-z", "--cached", "--others", "--exclude-standard"});
  ASSIGN_OR_RETURN(const ChildEnd end, run_git(directory, options));
  return Fields::decode(end.output).all;
}

// An empty repository elsewhere makes Git apply the directory's own .gitignore files.
absl::StatusOr<Names> ask_git_without_repository(const std::string& directory) {
  std::error_code error;
  std::string scratch = fs::absolute(fs::temp_directory_path(error) / "xce-XXXXXX", error);
  if (mkdtemp(scratch.data()) == nullptr) return file_error("create", scratch);
  const absl::Status made = run_git(scratch, {"init", "--quiet", "--bare", "--template="}).status();
  absl::StatusOr<Names> names =
      made.ok() ? ask_git(directory, {"--git-dir=" + scratch, "--work-tree=."}) : made;
  fs::remove_all(scratch, error);
  return names;
}

absl::StatusOr<Names> names_without_repository(const std::string& directory) {
  Names names;
  std::error_code error, ignored;
  const bool has_rules = access((directory + "/.gitignore").c_str(), F_OK) == 0;
  for (fs::recursive_directory_iterator it(directory, error), end; it != end; it.increment(error)) {
    const fs::path name = it->path().filename();
    if (has_rules || name == ".git" || name == ".gitignore" || names.size() > kMaxSnapshotFiles)
      return ask_git_without_repository(directory);
    if (it->is_symlink(ignored) || !it->is_directory(ignored))
      names.push_back(it->path().lexically_relative(directory));
  }
  errno = error.value();
  if (error) return file_error("read all of", directory);
  return names;
}

// A directory that its repository ignores as a whole was named on purpose.
absl::StatusOr<Names> names_in(const std::string& directory) {
  if (!is_in_repository(directory)) return names_without_repository(directory);
  if (!has_git_folder(directory)) {
    ASSIGN_OR_RETURN(const ChildEnd ignored, run_git(directory, {"check-ignore", "--quiet", "."}));
    if (ignored.exit_code == 0) return names_without_repository(directory);
  }
  return ask_git(directory, {});
}

// Git still lists the files of a directory that has been replaced by a link. `top` is canonical.
// *plain is a directory that is known to have no link in its path.
bool is_behind_link(const std::string& top, const std::string& path, std::string* plain) {
  const std::string parent = (fs::path(top) / path).parent_path();
  std::error_code error;
  if (parent != *plain && fs::canonical(parent, error) != parent) return !error;
  *plain = parent;
  return false;
}

// Adds the entry at `path`, or its directory to `nested` if that is a repository.
absl::Status add_local_entry(const std::string& top, const std::string& path, Manifest* manifest,
                             Names* nested) {
  const std::string full = top + "/" + path;
  struct stat facts {};
  if (lstat(full.c_str(), &facts) != 0)  // Git lists a deleted file until that is committed
    return errno == ENOENT || errno == ENOTDIR ? absl::OkStatus() : file_error("read", full);
  if (S_ISDIR(facts.st_mode) && has_git_folder(full)) nested->push_back(path + "/");
  if (S_ISREG(facts.st_mode)) {
    manifest->push_back({(facts.st_mode & S_IXUSR) != 0 ? Entry::kExecutable : Entry::kFile,
                         static_cast<uint64_t>(facts.st_size), "", path});
  }
  std::error_code error;
  if (S_ISLNK(facts.st_mode))
    manifest->push_back({Entry::kLink, 0, fs::read_symlink(full, error), path});
  if (manifest->size() <= kMaxSnapshotFiles) return absl::OkStatus();
  return absl::OutOfRangeError(
      absl::StrCat("there are more than ", kMaxSnapshotFiles, " files; list some in .gitignore"));
}

}  // namespace

absl::StatusOr<Manifest> list_local_files(const std::string& directory) {
  std::error_code error;
  const std::string top = fs::canonical(directory, error);
  if (error || !fs::is_directory(top, error))
    return absl::InvalidArgumentError(error ? error.message() : "it is not a directory");
  Manifest manifest;
  std::string plain;
  for (Names prefixes = {""}; !prefixes.empty();) {
    const std::string prefix = prefixes.back();
    prefixes.pop_back();
    ASSIGN_OR_RETURN(const Names names,
                     names_in(prefix.empty() ? top : absl::StrCat(top, "/", prefix)));
    // Git lists a file with a conflict several times.
    for (std::string name : std::set<std::string>(names.begin(), names.end())) {
      if (absl::EndsWith(name, "/")) name.pop_back();
      if (name == "." || is_behind_link(top, prefix + name, &plain)) continue;
      RETURN_IF_ERROR(add_local_entry(top, prefix + name, &manifest, &prefixes));
    }
  }
  std::sort(manifest.begin(), manifest.end(),
            [](const Entry& a, const Entry& b) { return a.path < b.path; });
  return manifest;
}

absl::Status hash_local_files(const std::string& directory, Manifest* manifest) {
  for (Entry& entry : *manifest) {
    if (entry.type == Entry::kLink) continue;
    ContentHash hash;
    entry.size = 0;
    RETURN_IF_ERROR(read_pieces(directory + "/" + entry.path, [&](std::string_view piece) {
      hash.add(piece);
      entry.size += piece.size();
      return absl::OkStatus();
    }));
    entry.content = hash.finish();
  }
  return absl::OkStatus();
}

}  // namespace xce::files

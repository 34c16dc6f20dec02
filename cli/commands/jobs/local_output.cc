#include "cli/commands/jobs/local_output.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/base/unique_fd.h"
#include "model/text/words.h"
#include "model/types/job_output.h"

namespace xce::cli {

absl::StatusOr<ReadOutput> local_output(const Job& job, Stream stream, OutputRange range) {
  const OutputPlace place = output_place(job);
  const std::string& path = place.file(stream);
  const auto file =
      std::make_shared<UniqueFd>(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  struct stat facts {};
  if (file->get() < 0 || fstat(file->get(), &facts) != 0 || !S_ISREG(facts.st_mode) ||
      facts.st_uid != job.spec.uid)
    return absl::NotFoundError(absl::StrCat(
        "cannot read the output of job ", job.id, ": its host ", *place.host,
        " is no longer in the cluster, and this machine cannot read ", printable(path)));
  return ReadOutput([=](uint64_t offset, uint32_t limit) -> absl::StatusOr<std::string> {
    if (offset >= range.end - range.begin) return std::string();
    offset += range.begin;
    std::string bytes(std::min<uint64_t>(limit, range.end - offset), '\0');
    const ssize_t count =
        pread(file->get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (count < 0)
      return absl::DataLossError(absl::StrCat(printable(path), ": ", std::strerror(errno)));
    bytes.resize(static_cast<size_t>(count));
    return bytes;
  });
}

}  // namespace xce::cli

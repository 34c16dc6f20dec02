#include "worker/shepherd/outcome.h"

#include <sys/statvfs.h>
#include <unistd.h>

#include <chrono>

#include "common/base/detached.h"
#include "model/codes/worker.h"

namespace xce::worker {
namespace {

// "" or, when the file system of that output file is full, "cannot write FILE: No space left on
// device". `root`: for a writer who may use what is reserved for root.
CodedText full_disk_message(const std::string& file, bool root) {
  struct statvfs fs;
  if (file.empty() || statvfs(file.c_str(), &fs) != 0) return {};
  if (fs.f_blocks == 0 || (root ? fs.f_bfree : fs.f_bavail) > 0)
    return {};  // devices such as /dev/null have no blocks at all
  return code::kOutputDiskFull(file);
}

// A file server that is away does not keep the job from its end.
CodedText full_disk(const ShepherdSpec& spec, const std::string& out, const std::string& err) {
  if (out == "/dev/null" && err == out) return {};
  const bool root = spec.run_as ? spec.uid == 0 : geteuid() == 0;
  return call_within(std::chrono::seconds(1),
                     [out, err, root] {
                       const CodedText full = full_disk_message(out, root);
                       return full.empty() && err != out ? full_disk_message(err, root) : full;
                     })
      .value_or(CodedText());
}

class LocalEvidence final : public EndEvidence {
 public:
  LocalEvidence(const ShepherdSpec& spec, const JobCgroup& cgroup, const std::string& out,
                const std::string& err)
      : spec_(spec), cgroup_(cgroup), out_(out), err_(err) {}
  bool killed_for_memory() const override { return cgroup_.killed_for_memory(); }
  bool host_ran_out_of_memory() const override { return cgroup_.host_ran_out_of_memory(); }
  bool refused_a_process() const override { return cgroup_.refused_a_process(); }
  CodedText full_disk() const override { return worker::full_disk(spec_, out_, err_); }

 private:
  const ShepherdSpec& spec_;
  const JobCgroup& cgroup_;
  const std::string &out_, &err_;
};

}  // namespace

void tell_outcome(const ShepherdSpec& spec, const Course& course, const JobCgroup& cgroup,
                  const std::string& stdout_file, const std::string& stderr_file,
                  StatusExit* exit) {
  describe_end(spec, course, LocalEvidence(spec, cgroup, stdout_file, stderr_file), exit);
}

}  // namespace xce::worker

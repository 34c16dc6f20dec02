#include "worker/shepherd/outcome.h"

#include <sys/statvfs.h>
#include <unistd.h>

#include <chrono>

#include "common/base/detached.h"

namespace xce::worker {
namespace {

// `root`: for a writer who may use what is reserved for root.
bool is_on_full_disk(const std::string& file, bool root) {
  struct statvfs fs;
  if (file.empty() || statvfs(file.c_str(), &fs) != 0) return false;
  // Devices such as /dev/null have no blocks at all.
  return fs.f_blocks != 0 && (root ? fs.f_bfree : fs.f_bavail) == 0;
}

// A file server that is away does not keep the job from its end.
std::string file_on_full_disk(const ShepherdSpec& spec, const std::string& out,
                              const std::string& err) {
  if (out == "/dev/null" && err == out) return {};
  const bool root = spec.run_as ? spec.uid == 0 : geteuid() == 0;
  return call_within(std::chrono::seconds(1),
                     [out, err, root]() -> std::string {
                       if (is_on_full_disk(out, root)) return out;
                       return err != out && is_on_full_disk(err, root) ? err : "";
                     })
      .value_or("");
}

class LocalEvidence final : public EndEvidence {
 public:
  LocalEvidence(const ShepherdSpec& spec, const JobCgroup& cgroup, const std::string& out,
                const std::string& err)
      : spec_(spec), cgroup_(cgroup), out_(out), err_(err) {}
  bool killed_for_memory() const override { return cgroup_.killed_for_memory(); }
  bool host_ran_out_of_memory() const override { return cgroup_.host_ran_out_of_memory(); }
  bool refused_a_process() const override { return cgroup_.refused_a_process(); }
  std::string output_on_full_disk() const override { return file_on_full_disk(spec_, out_, err_); }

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

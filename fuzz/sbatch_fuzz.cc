// A script for sbatch: what its #SBATCH lines ask for, up to the job that they make.
#include <getopt.h>

#include "fuzz/fuzz.h"
#include "submission/slurm/submit.h"
#include "model/text/script.h"
#include "slurm/commands.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace xce::slurm;  // NOLINT: a test of two headers
  using xce::fuzz::require;
  opterr = 0;  // nobody reads what getopt_long has to say
  const std::string bytes(xce::fuzz::view(data, size));
  if (!xce::cli::check_script("job.sh", bytes, 64 * 1024).ok()) return 0;
  const auto given = parse_script(sbatch(), "job.sh", bytes);
  if (!given.ok()) return 0;
  const Surroundings around{"/tmp", "login", {"A=1"}, {"HOME=/"}, 022, 1796131200000};
  xce::Why why = xce::Why::kNone;
  const auto asked = submission_of(*given, around, {"job.sh", bytes, {"a"}, "job.sh"}, &why);
  if (!asked.ok()) return 0;
  require(asked->spec.cpus >= 1, "a job has a processor");
  require(asked->spec.nodes >= 1, "a job has a host");
  require(asked->spec.work_dir[0] == '/', "its directory is absolute");
  (void)script_pattern(asked->spec.stdout_path);
  return 0;
}

// A job script: is it one, and what do its #XCE lines ask for, up to the job that they make.
#include "cli/commands/jobs/submit_options.h"
#include "fuzz/fuzz.h"
#include "model/text/script.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace xce::cli;  // NOLINT: a test of two headers
  const std::string bytes(xce::fuzz::view(data, size));
  if (!check_script("job.sh", bytes, 64 * 1024).ok()) return 0;
  const auto options = options_of_script("job.sh", bytes);
  if (!options.ok()) return 0;
  Submission job;
  job.set_what(bytes, {"a"});
  job.set_default_name("job.sh");
  job.set_current_dir("/tmp");
  if (!job.set_options(*options).ok() || !job.set_environment(*options, {"HOME=/"}).ok()) return 0;
  const auto spec = job.spec();
  if (spec.ok()) xce::fuzz::require(spec->cpus >= 1, "a job has a processor");
  return 0;
}

// The names of the samples that the tasks of sheets stand for. Main thread.
#ifndef XCE_CLI_COMMANDS_JOBS_SAMPLE_NAMES_H_
#define XCE_CLI_COMMANDS_JOBS_SAMPLE_NAMES_H_

#include <cstdint>
#include <map>
#include <string>

#include "frontend/session/session.h"

namespace xce::cli {

class SampleNames {
 public:
  // Empty unless the record is one task of a sheet that the caller may read. Reads each sheet once.
  std::string of(Session& session, const Job& task);

 private:
  std::map<JobId, std::map<uint32_t, std::string>> names_;  // by array and index
};

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_SAMPLE_NAMES_H_

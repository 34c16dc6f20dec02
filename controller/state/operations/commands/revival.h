// What a requeue does beyond making a job wait again: it brings archived records back into the
// state, and replaces scripts, arguments and variables. See docs/internals/requeues.md. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_REVIVAL_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_REVIVAL_H_

#include <map>
#include <memory>

#include "controller/state/tables/tables.h"

namespace xce::state {

// The records of JobControl::archived that the state lacks, as they would return to it.
class ArchivedJobs {
 public:
  struct Record {
    Job job;
    CodedText obstacle;  // why the caller cannot requeue it; empty: nothing prevents that
  };

  ArchivedJobs(const Tables& tables, const Identity& who, const JobControl& control);

  // The record that stands for this ID, or null.
  const Record* find(JobId id) const;

 private:
  std::map<JobId, Record> records_;  // by first ID
};

// Puts a record of ArchivedJobs back into the state, where it is a finished job like any other.
Job& revive(ApplyContext& context, Job job);

// Whether the requeue replaces a script, arguments or variables.
bool changes_body(const JobControl& control);
// The body with those replacements. The new arguments of a job without a script are its whole
// command, unless they begin with an option. Then they are appended.
std::shared_ptr<const JobBody> changed_body(const JobBody& body, const JobControl& control);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_REVIVAL_H_

// What surrounds the content of Slurm's JSON documents. No I/O; any thread.
#ifndef XCE_SLURM_JSON_DOCUMENT_H_
#define XCE_SLURM_JSON_DOCUMENT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "slurm/json/contents.h"
#include "slurm/json/table.h"
#include "submission/slurm/release.h"

namespace xce::slurm::json {

// The newest version that a release of Slurm has.
int version_of(const Release& release);
// The release that a document reports: the imitated one, unless that is too old to have the
// version.
Release release_for(int version, const Release& imitated);

// An error or a warning.
struct Note {
  std::string description;
  std::string source;  // an operation, or the place in the request: "#/job/tasks/"
  Error error = {};    // not of a warning
};

struct Document {
  int version = kLastVersion;
  Release release = {};
  std::string plugin = {};                // of a REST answer: "slurmctld" or "slurmdbd"
  std::vector<std::string> command = {};  // that prints it
  std::string client = {}, user = {}, group = {};
  int64_t now_ms = 0;
  std::vector<Note> errors = {}, warnings = {};
  Content content = {};
  JobId submitted = 0;       // of kSubmission
  std::string message = {};  // of kSubmission, for the user
};

// On one line.
std::string document_text(const Document& document);

// The text before and after the items, for a list that is written in parts.
struct DocumentEnds {
  std::string head, tail;
};
DocumentEnds document_ends(Document document);

// As schema_of().
JsonRequest document_schema(Subject subject, int version, JsonRequest* named);

}  // namespace xce::slurm::json

#endif  // XCE_SLURM_JSON_DOCUMENT_H_

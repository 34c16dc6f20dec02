// JSON of XCE's values: what REST, event streams, `xce --json` and xcecli_json show and take. PURE.
//
// Names, units and forms follow from the lists of fields beside each struct of model/types, with
// the exceptions in fields.cc. A new field appears everywhere without any change here.
#ifndef XCE_MODEL_JSON_JSON_H_
#define XCE_MODEL_JSON_JSON_H_

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <string>
#include <vector>

#include "model/types/command.h"
#include "model/types/push.h"
#include "model/types/reply.h"
#include "model/types/request.h"

namespace xce {

using Json = nlohmann::ordered_json;  // keys in the order of the lists

// ---- writing ------------------------------------------------------------------------------------

// The names of the value's arguments: "0", "1", ... for a code that this release does not know.
std::vector<std::string> argument_keys(const CodedText& value);
// Adds the keys NAME_code (null without a code) and NAME_arguments, an object by argument name.
void write_code(const std::string& name, const CodedText& value, Json* to);

// full: also script, args and env.
Json json_of(const Job& job, bool full);
// Appends json_text(json_of(job, full)), several times more quickly.
void append_json_text(const Job& job, bool full, std::string* out);
Json json_of(const JobSpec& spec);  // a submission as it was understood
Json json_of(const LimitUse& use);
Json json_of(const Policy& policy);  // its kind, with the fields of that one
Json json_of(const Gres& gres);
// Host, Queue, Reservation, User, ClusterStatus, OutputChunk.
template <typename T>
Json json_of(const T& value);

// What a stream of events tells of a push: {"kind": "job", "revision": 7, "job": {...}}. Null: it
// concerns daemons alone.
Json json_of(Index revision, const Push& push);

// {"id", "array_id", "count", "existing"}. array: it made an array, or several steps.
Json json_of(const Submitted& submitted, bool array);

// An array as one thing. Its tasks are jobs.
class ArraySummary {
 public:
  void add(const Job& row);  // in ascending order
  bool empty() const { return tasks_ == 0; }
  Json json() const;

 private:
  Job first_;
  uint64_t tasks_ = 0, ended_ = 0;
  int64_t start_ms_ = 0, end_ms_ = 0;  // the first start, the last end
  Index modify_index_ = 0;
  std::map<JobState, uint64_t> states_;
  std::map<int32_t, uint64_t> exit_codes_;
  std::vector<uint32_t> failed_;  // indices, the first few
};

// As text, on one line or indented. Bytes that are no UTF-8 become U+FFFD.
std::string json_text(const Json& json, bool indented = false);

// ---- reading: throws BadRequest -----------------------------------------------------------------

using JsonRequest = nlohmann::json;  // sorted keys: no quadratic look-ups in what strangers send

// What is wrong with a request and what to do, in words.
class BadRequest : public std::runtime_error {
 public:
  explicit BadRequest(const CodedText& reason)
      : std::runtime_error(reason.text()), reason_(reason) {}
  const CodedText& reason() const { return reason_; }

 private:
  CodedText reason_;
};

JsonRequest parse_request(const char* text);

JobSpec read_submission(const JsonRequest& from);
// Overwrites the fields of `spec` that `from` names. Refuses the script, args, env and array.
void read_spec_fields(const JsonRequest& from, JobSpec* spec);
struct JobQuery {
  JobFilter filter;
  bool stale_ok = false;
};
JobQuery read_job_query(const JsonRequest& from);
JobControl read_job_change(const JsonRequest& from);  // of XCE_JOB_CHANGES
QueueControl read_queue_control(const JsonRequest& from);
ReservationControl read_reservation_control(const JsonRequest& from);
LimitControl read_limit_control(const JsonRequest& from);
PolicyControl read_policy_control(const JsonRequest& from);
// HostControl, JobControl, MemberControl, OutputRequest.
template <typename T>
T read_json(const JsonRequest& from);
// {"id": 17}, {"user": "ann"}, {}: requests of one value, or of none.
JobId read_id(const JsonRequest& from);
std::string read_user(const JsonRequest& from);
void read_nothing(const JsonRequest& from);

// ---- describing ---------------------------------------------------------------------------------

// The schemas of what is written and read, by name, for an OpenAPI document.
Json json_schemas();

}  // namespace xce

#endif  // XCE_MODEL_JSON_JSON_H_

// An array as `xce --json`, REST and xcecli_json show it: the schema "Array". PURE.
#ifndef XCE_MODEL_JSON_ARRAY_DESCRIPTION_H_
#define XCE_MODEL_JSON_ARRAY_DESCRIPTION_H_

#include "model/failures/failures.h"
#include "model/json/json.h"

namespace xce {

class ArrayDescription {
 public:
  // Records must be added in ascending order.
  void add(const Job& record) {
    summary_.add(record);
    failures_.add(record);
  }
  bool empty() const { return summary_.empty(); }
  const ArrayFailures& failures() const { return failures_; }

  Json json() const {
    Json json = summary_.json();
    Json& groups = json["failures"] = Json::array();
    for (const FailureGroup& group : failures_.groups()) {
      groups.push_back({{"cause", group.cause},
                        {"tasks", group.tasks},
                        {"indices", indices_text(group.indices, group.tasks, group.indices.size())},
                        {"reason", group.reason.text()}});
      write_code("reason", group.reason, &groups.back());
    }
    return json;
  }

 private:
  ArraySummary summary_;
  ArrayFailures failures_;
};

}  // namespace xce

#endif  // XCE_MODEL_JSON_ARRAY_DESCRIPTION_H_

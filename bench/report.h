// What a run of the benchmark has found: rows, as a table for people or JSON for programs. PURE.
#ifndef XCE_BENCH_REPORT_H_
#define XCE_BENCH_REPORT_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace xce::bench {

// One figure. Numbers are kept beside the words, so that programs need not read the words.
struct Row {
  std::string id;    // short and stable: what --only takes
  std::string what;  // for people
  double value = 0;  // in `unit`
  std::string unit;
  std::string detail;           // more of the same measurement: "p99 12.1 ms"
  std::string beside;           // what it is measured against, in the same run
  std::optional<double> ratio;  // value / beside
  std::string target;           // that it is to reach; empty: there is none
  std::optional<bool> met;      // unset: no target, or not measured
  std::string bound;            // what keeps it from being better
  // `target` and `met` are only in the JSON. With this, so are `beside` and `ratio`.
  bool beside_is_target = false;
};

class Report {
 public:
  // `show` gets the title with the first row, and the lines of each row as soon as it is added.
  Report(std::string title, std::function<void(const std::string&)> show)
      : title_(std::move(title)), show_(std::move(show)) {}
  void add(Row row);
  // A row that could not be measured, and why (for example: how to install what is missing).
  void skip(const std::string& id, const std::string& what, const std::string& why);
  bool empty() const { return rows_.empty(); }

  std::string json() const;

 private:
  const std::string title_;
  const std::function<void(const std::string&)> show_;
  std::vector<Row> rows_;
};

}  // namespace xce::bench

#endif  // XCE_BENCH_REPORT_H_

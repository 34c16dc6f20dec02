#include "scheduler/trace_sim/csv_traces.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "model/text/script.h"
#include "model/types/host_choice.h"
#include "submission/native/delimited_text.h"
#include "submission/native/doubtful_rows.h"

namespace xce::sched {
namespace {

constexpr double kMaxCount = 1e9;

// Reads rows by column name, and keeps the first error.
class CsvRows {
 public:
  CsvRows(std::string_view text, std::string file) : file_(std::move(file)) {
    const size_t delimiter = text.find_first_of(",;\t");
    if (delimiter != std::string_view::npos) delimiter_ = text[delimiter];
    auto records = cli::split_records(text, delimiter_);
    if (!records.ok()) {
      status_ = absl::InvalidArgumentError(absl::StrCat(file_, ": ", records.status().message()));
    } else if (!records->empty()) {
      records_ = *std::move(records);
      for (const std::string& cell : records_[0].cells) {
        columns_.push_back(absl::AsciiStrToLower(cell));
      }
    }
  }

  bool next() {
    if (!status_.ok() || at_ + 1 >= records_.size()) return false;
    std::vector<std::string>& cells = records_[++at_].cells;
    if (cells.size() > columns_.size()) {
      fail(absl::StrCat(cells.size(), " cells found, but the header has ", columns_.size()));
    }
    if (cli::has_total_label(cells)) totals_.push_back(records_[at_].line);
    cells.resize(columns_.size());
    return true;
  }

  bool has(const char* column) const { return position(column) < columns_.size(); }

  // "" if there is no such column.
  std::string text(const char* column) const {
    return has(column) ? records_[at_].cells[position(column)] : "";
  }

  int64_t number(const char* column, double most = kLargestTraceNumber) {
    double value = 0;
    if (!has(column)) {
      fail(absl::StrCat("the header has no column ", column));
    } else if (absl::SimpleAtod(text(column), &value) && value >= 0 && value <= most) {
      if (delimiter_ == ';') check_thousands(column);  // semicolons go with decimal commas
      return static_cast<int64_t>(value);
    } else {
      fail(absl::StrCat(column, " is not a number from 0 to ", static_cast<int64_t>(most), ": '",
                        text(column).substr(0, 40), "'"));
    }
    return 0;
  }
  uint32_t count(const char* column, double most = kMaxCount) {
    check_thousands(column);
    return static_cast<uint32_t>(number(column, most));
  }

  void fail(const std::string& cause) {
    status_.Update(
        absl::InvalidArgumentError(absl::StrCat(file_, " line ", records_[at_].line, ": ", cause)));
  }
  const absl::Status& status() const { return status_; }
  void add_warnings(std::vector<std::string>* warnings) const {
    cli::warn_of_lines(file_, totals_, "this row looks like a total; if so, remove it", warnings);
    cli::warn_of_lines(file_, with_thousands_,
                       "a number such as 1.200 is read as 1; remove any separator of thousands",
                       warnings);
  }

 private:
  // Notes a number such as "1.200", but not "0.125".
  void check_thousands(const char* column) {
    const std::string cell = text(column);
    const size_t point = cell.find('.');
    const int line = records_[at_].line;
    if (point >= 1 && point <= 3 && cell.size() == point + 4 && cell[0] != '0' &&
        (with_thousands_.empty() || with_thousands_.back() != line)) {
      with_thousands_.push_back(line);
    }
  }
  size_t position(const char* column) const {
    return std::find(columns_.begin(), columns_.end(), column) - columns_.begin();
  }

  const std::string file_;
  std::vector<cli::TextRecord> records_;  // the header first
  size_t at_ = 0;
  char delimiter_ = ',';
  std::vector<int> totals_, with_thousands_;  // lines
  std::vector<std::string> columns_;
  absl::Status status_;
};

std::string gpu_resource(const std::string& model) {
  return model.empty() ? "gpu" : "gpu:" + absl::AsciiStrToLower(model);
}

TraceJob microsoft_job(CsvRows* row) {
  TraceJob job;
  job.submit_s = row->number("submission_time");
  job.run_s = row->number("duration");
  job.gpus = row->count("num_gpu");
  return job;
}

bool has_times(const CsvRows& rows) {
  return rows.has("creation_time") || rows.has("deletion_time");
}

TraceJob alibaba_job(CsvRows* row) {
  TraceJob job;
  if (has_times(*row)) {
    job.submit_s = row->number("creation_time");
    const char* const start =
        row->text("scheduled_time").empty() ? "creation_time" : "scheduled_time";
    job.run_s = std::max<int64_t>(row->number("deletion_time") - row->number(start), 0);
  }
  auto request = std::make_shared<JobSpec>();
  request->cpus = job.cpus = std::max(row->count("cpu_milli"), 1U);
  request->memory_mb = row->number("memory_mib");
  const std::set<std::string> models =
      absl::StrSplit(absl::AsciiStrToLower(row->text("gpu_spec")), '|', absl::SkipEmpty());
  if (models.size() > 1) {
    JobOptions options;
    options.features = absl::StrJoin(models, "|");
    if (!FeatureRule::parse(options.features).ok())
      row->fail("gpu_spec is not a list of GPU models");
    request->options = std::move(options);
  }
  Gres gpus{gpu_resource(models.size() == 1 ? *models.begin() : ""), row->count("num_gpu")};
  const uint32_t thousandths = row->count("gpu_milli", 1000);
  if (gpus.count == 1 && thousandths < 1000) gpus.fraction_ppm = thousandths * 1000;
  if (gpus.count != 0) request->gres.push_back(std::move(gpus));
  job.request = std::move(request);
  return job;
}

}  // namespace

absl::StatusOr<Trace> parse_csv_jobs(std::string_view text, const std::string& file) {
  CsvRows rows(text, file);
  const bool alibaba = rows.has("cpu_milli");
  Trace trace;
  trace.has_times = !alibaba || has_times(rows);
  trace.units_per_cpu = alibaba ? 1000 : 1;
  while (rows.next()) {
    TraceJob job = alibaba ? alibaba_job(&rows) : microsoft_job(&rows);
    job.number = static_cast<int64_t>(trace.jobs.size()) + 1;
    job.estimate_s = std::max<int64_t>(job.run_s, 1);
    trace.jobs.push_back(std::move(job));
  }
  if (!rows.status().ok()) return rows.status();
  trace.no_estimate = trace.jobs.size();
  rows.add_warnings(&trace.warnings);
  return trace;
}

absl::StatusOr<std::vector<TraceHost>> parse_csv_hosts(std::string_view text,
                                                       const std::string& file,
                                                       std::vector<std::string>* warnings) {
  CsvRows rows(text, file);
  std::vector<TraceHost> hosts;
  while (rows.next()) {
    TraceHost& host = hosts.emplace_back();
    host.name = rows.text("sn");
    if (host.name.empty()) rows.fail("the host has no name in the column sn");
    host.location = rows.text("location");
    host.cpus = rows.count("cpu_milli") / 1000;
    host.memory_mb = rows.number("memory_mib");
    if (const uint32_t gpus = rows.count("gpu", 1024); gpus != 0) {
      host.gres.push_back({gpu_resource(rows.text("model")), gpus});
      if (!rows.text("model").empty())
        host.features.push_back(absl::AsciiStrToLower(rows.text("model")));
    }
  }
  if (!rows.status().ok()) return rows.status();
  if (warnings != nullptr) rows.add_warnings(warnings);
  return hosts;
}

}  // namespace xce::sched

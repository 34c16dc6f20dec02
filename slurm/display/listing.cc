#include "slurm/display/listing.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"

namespace xce::slurm {
namespace {

bool heading_overflows(std::string_view heading) {
  return heading == "NODELIST" || heading == "NODELIST(REASON)" || heading == "SCHEDNODES" ||
         heading == "HOSTNAMES" || heading == "NODE_ADDR";
}

bool job_value_overflows(std::string_view heading, const std::string& text) {
  if (text.empty()) return false;
  if (heading == "TIME" || heading == "TIME_LIMIT" || heading == "TIME_LEFT")
    return absl::ascii_isdigit(text[0]);
  if (heading == "NODELIST(REASON)") return text[0] != '(';
  return heading == "NODELIST" || heading == "REQ_NODES" || heading == "EXC_NODES" ||
         heading == "SCHEDNODES" || heading == "RESIZE_TIME";
}

// Prepares a column with a fixed width for lay_out(). Its first cell is its heading.
void cut_like_slurm(bool of_jobs, Asked* asked, std::vector<std::string>* cells) {
  const std::string heading = cells->front();
  const auto width = static_cast<size_t>(asked->width);
  std::vector<bool> overflows;
  for (std::string& text : *cells) {
    const bool is_long = text.size() > width;
    const bool keeps_all = overflows.empty() ? heading_overflows(heading)
                                             : of_jobs && job_value_overflows(heading, text);
    overflows.push_back(is_long && asked->right && keeps_all);
    if (is_long && heading == "PARTITION" && text.back() == '*') text[width - 1] = '*';
    if (is_long && !asked->right && text == "(null)") text.clear();
  }
  if (std::find(overflows.begin(), overflows.end(), true) == overflows.end()) return;
  for (size_t i = 0; i < cells->size(); ++i) {
    std::string& text = (*cells)[i];
    if (overflows[i]) continue;
    text.resize(std::min(text.size(), width));
    text.insert(0, width - text.size(), ' ');
  }
  asked->width = 0;
}

}  // namespace

std::string lay_out_listing(std::vector<TextColumn> columns, size_t rows, bool header,
                            bool of_jobs) {
  std::vector<Asked> all;
  std::vector<std::vector<std::string>> lines(rows + 1);
  for (TextColumn& column : columns) {
    if (column.asked.width > 0) {
      if (column.left_heading) column.cells[0].resize(column.asked.width, ' ');
      cut_like_slurm(of_jobs, &column.asked, &column.cells);
    }
    all.push_back(column.asked);
    for (size_t i = 0; i < lines.size(); ++i) lines[i].push_back(std::move(column.cells[i]));
  }
  if (!header) lines.erase(lines.begin());
  return lay_out(all, lines, {header});
}

}  // namespace xce::slurm

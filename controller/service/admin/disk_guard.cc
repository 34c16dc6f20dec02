#include "controller/service/admin/disk_guard.h"

#include <utility>
#include <variant>

#include "absl/strings/numbers.h"
#include "absl/time/time.h"
#include "controller/disk/disk_budget.h"
#include "model/codes/alarms.h"
#include "model/types/size.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

constexpr char kSpaceAlarmKey[] = "disk/space", kHistoryAlarmKey[] = "disk/history";
constexpr uint64_t kHistoryAlarmMs = 86'400'000;
constexpr size_t kOrdinaryStepBytes = size_t{256} << 10;  // of its command and environment

}  // namespace

bool is_ordinary_step(const Op& op) {
  const auto* const spec = std::get_if<JobSpec>(&op);
  return spec != nullptr && spec->step != nullptr &&
         (spec->body == nullptr || encoded_bytes(*spec->body) <= kOrdinaryStepBytes);
}

void DiskGuard::update_alarms(const DiskReport& report, uint64_t now_ms) {
  const bool was_short = std::exchange(is_short_, report.free_bytes < report.needed_bytes);
  if (is_short_) {
    CodedText message = code::kControllerDiskLow(node_id_, report.free_bytes >> 20,
                                                 (report.needed_bytes >> 20) + 1);
    if (!was_short) spdlog::warn("{}", message.text());
    alarms_->raise(kSpaceAlarmKey, std::move(message),
                   "free space on the disk of its data directory, or enlarge that disk");
  } else if (was_short) {
    spdlog::info("the disk has enough free space again");
    alarms_->clear(kSpaceAlarmKey);
  }
  if (report.displaced_until_ms != 0) {
    const std::string until =
        absl::FormatTime("%Y-%m-%d %H:%M:%S UTC", absl::FromUnixMillis(report.displaced_until_ms),
                         absl::UTCTimeZone());
    alarms_->raise(kHistoryAlarmKey, code::kHistoryFull(node_id_, until),
                   "to keep more jobs, raise --history-max-mb or enlarge the disk");
    history_alarm_until_ms_ = now_ms + kHistoryAlarmMs;
  } else if (now_ms >= history_alarm_until_ms_) {
    alarms_->clear(kHistoryAlarmKey);
  }
}

void DiskGuard::on_report(const DiskReport& report, const std::vector<NodeStatus>& nodes,
                          uint64_t now_ms) {
  update_alarms(report, now_ms);
  refused_.clear();
  const auto add_shortage = [this](uint64_t free, uint64_t needed) {
    refused_.merge(disk::refused_users(free, needed, state_->job_bytes_by_user()));
  };
  if (is_short_) add_shortage(report.free_bytes, report.needed_bytes);
  for (const NodeStatus& node : nodes) {
    for (const Alarm& alarm : node.alarms) {
      const auto& arguments = alarm.message.arguments();
      uint64_t free_mb = 0, needed_mb = 0;
      if (alarm.message.is(code::kControllerDiskLow) && arguments.size() == 3 &&
          absl::SimpleAtoi(arguments[1], &free_mb) && absl::SimpleAtoi(arguments[2], &needed_mb))
        add_shortage(free_mb, needed_mb);
    }
  }
}

}  // namespace xce::service

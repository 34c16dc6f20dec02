#include "controller/saved_state/damaged_state.h"

#include <capnp/message.h>
#include <capnp/serialize.h>
#include <kj/exception.h>

#include <algorithm>
#include <cstring>
#include <deque>
#include <optional>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "controller/saved_state/state_codec.h"
#include "controller/state/compat/rules.h"
#include "model/schema/snapshot.capnp.h"
#include "model/types/cluster_name.h"

namespace xce::service {
namespace {

constexpr size_t kWordBytes = sizeof(capnp::word);

bool overlaps_any(const ByteRanges& ranges, uint64_t from, uint64_t to) {
  const auto first = std::partition_point(ranges.begin(), ranges.end(),
                                          [from](const auto& each) { return each.second <= from; });
  return first != ranges.end() && first->first < to;
}

template <typename Number>
Number number_at(std::string_view bytes, size_t at) {
  Number value = 0;
  if (at + sizeof value <= bytes.size()) std::memcpy(&value, &bytes[at], sizeof value);
  return value;
}

// A record states its length twice: in its first word, and in Cap'n Proto's table of segments.
// Returns its size in bytes if the two agree, and otherwise 0.
uint64_t record_size(std::string_view bytes) {
  constexpr uint64_t kMaxSegments = 512;
  const uint64_t segments = uint64_t{number_at<uint32_t>(bytes, kWordBytes)} + 1;
  if (segments > kMaxSegments) return 0;
  const uint64_t table_words = segments / 2 + 1;
  uint64_t words = table_words;
  for (uint64_t i = 1; i <= segments; ++i) words += number_at<uint32_t>(bytes, kWordBytes + 4 * i);
  // The root is a struct directly behind its pointer, and has one pointer of its own.
  const auto root = number_at<uint64_t>(bytes, kWordBytes * (1 + table_words));
  const bool has_root = static_cast<uint32_t>(root) == 0 && root >> 48 == 1;
  return has_root && words == number_at<uint64_t>(bytes, 0) ? (words + 1) * kWordBytes : 0;
}

// The fields of the totals that cannot be estimated. Even a damaged record is the best guess.
struct ClusterNames {
  ClusterVersion version = own_version();
  uint64_t cluster_id = 0, founder_id = 0;
  wire::Compatibility compatibility = wire::Compatibility::UNSET;
  wire::Compatibility earlier_compatibility = wire::Compatibility::UNSET;
  wire::BaseRelease base_release = wire::BaseRelease::UNSET;
  wire::BaseRelease earlier_base_release = wire::BaseRelease::UNSET;
  std::string slurm_release, cluster_name;
};

struct RecordKind {
  bool is_totals = false, is_end = false;
  ClusterNames names;  // of the totals
};

RecordKind kind_of_record(std::string_view record) {
  auto words = kj::heapArray<capnp::word>(record.size() / kWordBytes - 1);
  std::memcpy(words.asBytes().begin(), &record[kWordBytes], record.size() - kWordBytes);
  RecordKind kind;
  (void)kj::runCatchingExceptions([&] {  // the decoder reports a malformed record
    capnp::FlatArrayMessageReader reader(words);
    const auto root = reader.getRoot<wire::StateRecord>();
    kind.is_totals = root.isTotals();
    kind.is_end = root.isEnd();
    if (!kind.is_totals) return;
    const auto totals = root.getTotals();
    if (totals.getVersion() >= kFirstVersion)
      kind.names.version = std::min(own_version(), totals.getVersion());
    kind.names.cluster_id = totals.getClusterId();
    kind.names.founder_id = totals.getFounderId();
    const auto is_valid = [](wire::Compatibility value) {
      return value == wire::Compatibility::RELEASE04 || value == wire::Compatibility::RELEASE05;
    };
    if (totals.getSlurmRelease().size() == 5)
      kind.names.slurm_release = totals.getSlurmRelease().cStr();
    if (is_cluster_name(totals.getClusterName().cStr()))
      kind.names.cluster_name = totals.getClusterName().cStr();
    if (!is_valid(totals.getCompatibility()) || !is_valid(totals.getEarlierCompatibility())) return;
    kind.names.compatibility = totals.getCompatibility();
    kind.names.earlier_compatibility = totals.getEarlierCompatibility();
    const auto [older, newer] =
        std::minmax({totals.getBaseRelease(), totals.getEarlierBaseRelease()});
    if (older == wire::BaseRelease::UNSET || newer > wire::BaseRelease::RELEASE06) return;
    kind.names.base_release = totals.getBaseRelease();
    kind.names.earlier_base_release = totals.getEarlierBaseRelease();
  });
  return kind;
}

template <typename Fill>
std::string make_record(const Fill& fill) {
  capnp::MallocMessageBuilder message;
  fill(message.initRoot<wire::StateRecord>());
  const kj::Array<capnp::word> words = capnp::messageToFlatArray(message);
  const uint64_t count = words.size();
  std::string record(kWordBytes, '\0');
  std::memcpy(record.data(), &count, sizeof count);
  return record.append(words.asChars().begin(), words.asChars().size());
}

struct FoundRecord {
  std::string_view bytes;
  bool damaged = false;  // it is decoded only to name what it held
};

struct FoundRecords {
  std::string_view totals;  // empty: lost
  ClusterNames names;
  std::vector<FoundRecord> others;  // without the last one, which marks the end
  uint64_t skipped_bytes = 0;
  bool has_end = false;
};

FoundRecords find_records(std::string_view bytes, const ByteRanges& damage) {
  FoundRecords found;
  for (size_t at = 0; at < bytes.size() && !found.has_end;) {
    const uint64_t size = record_size(bytes.substr(at));
    if (size == 0 || size > bytes.size() - at) {
      // Nothing follows a record that was cut off. Its scripts must not be searched for records.
      if (size != 0 && !overlaps_any(damage, at, bytes.size())) break;
      ++at, ++found.skipped_bytes;
      continue;
    }
    const FoundRecord record{bytes.substr(at, size), overlaps_any(damage, at, at + size)};
    const RecordKind kind = kind_of_record(record.bytes);
    if (kind.is_totals && at == 0) {
      if (!record.damaged) found.totals = record.bytes;
      found.names = kind.names;
    } else if (kind.is_end && (!record.damaged || size + 2 * kWordBytes >= bytes.size() - at)) {
      found.has_end = true;
    } else if (kind.is_totals || kind.is_end) {
      found.skipped_bytes += size;
    } else {
      found.others.push_back(record);
    }
    at += size;
  }
  return found;
}

absl::Status read_records(std::string_view totals, const std::vector<FoundRecord>& others,
                          state::StateSink* to, std::vector<std::string>* lost) {
  const std::string end = make_record([](auto record) { record.setEnd(0); });
  std::deque<std::string_view> pieces = {totals};
  ByteRanges damage;
  uint64_t at = totals.size();
  for (const FoundRecord& record : others) {
    pieces.push_back(record.bytes);
    if (record.damaged) damage.emplace_back(at, at + record.bytes.size());
    at += record.bytes.size();
  }
  pieces.emplace_back(end);
  const ByteSource source = [&pieces](char* buffer, size_t n) -> size_t {
    if (pieces.empty()) return 0;
    n = pieces.front().copy(buffer, n);
    pieces.front().remove_prefix(n);
    if (pieces.front().empty()) pieces.pop_front();
    return n;
  };
  Losses losses;
  losses.damaged = [&damage](uint64_t from, uint64_t upto) {
    return overlaps_any(damage, from, upto);
  };
  RETURN_IF_ERROR(read_state(source, to, &losses));
  lost->insert(lost->end(), losses.parts.begin(), losses.parts.end());
  return absl::OkStatus();
}

// Raises the counters until they fit the jobs.
class CounterSurvey final : public state::StateBuilder {
 public:
  explicit CounterSurvey(const KnownCounters& known) : counters_(known) {}

  void take_job(Job job, bool /*requeue_wanted*/) override {
    counters_.applied = std::max(counters_.applied, job.modify_index);
    counters_.now_ms = std::max({counters_.now_ms, job.submit_ms, job.start_ms, job.end_ms});
    counters_.next_job = std::max(counters_.next_job, job.id + job.tasks);
    last_job_ = job.id + job.tasks - 1;
    if (is_ended(job.state)) finished_ += job.tasks;
  }
  JobId last_job() const { return last_job_; }

  std::string totals_record(const ClusterNames& names) const {
    return make_record([&](auto record) {
      auto totals = record.initTotals();
      totals.setVersion(names.version);
      totals.setClusterId(names.cluster_id);
      totals.setFounderId(names.founder_id);
      totals.setCompatibility(names.compatibility);
      totals.setEarlierCompatibility(names.earlier_compatibility);
      totals.setBaseRelease(names.base_release);
      totals.setEarlierBaseRelease(names.earlier_base_release);
      if (!names.slurm_release.empty()) totals.setSlurmRelease(names.slurm_release);
      if (!names.cluster_name.empty()) totals.setClusterName(names.cluster_name);
      totals.setApplied(counters_.applied);
      totals.setNowMs(counters_.now_ms);
      totals.setServedMs(counters_.now_ms);
      totals.setNextJob(counters_.next_job);
      totals.setFinished(finished_);
    });
  }

 private:
  KnownCounters counters_;
  JobId last_job_ = 0;
  uint64_t finished_ = 0;
};

}  // namespace

absl::StatusOr<std::unique_ptr<state::State>> load_damaged_state(std::string_view bytes,
                                                                 const ByteRanges& damage,
                                                                 const KnownCounters& known,
                                                                 std::vector<std::string>* lost) {
  const FoundRecords found = find_records(bytes, damage);
  CounterSurvey survey(known);
  std::vector<std::string> ignored;
  RETURN_IF_ERROR(read_records(survey.totals_record(found.names), found.others, &survey, &ignored));
  std::string totals(found.totals);
  if (totals.empty()) {
    lost->emplace_back(
        "the cluster's counters and unsent notifications; the counters are estimated");
    totals = survey.totals_record(found.names);
  }
  if (found.skipped_bytes != 0)
    lost->push_back(absl::StrCat(found.skipped_bytes,
                                 " bytes of the state, with unknown settings, hosts or jobs"));
  if (!found.has_end && survey.last_job() != 0) {
    lost->push_back(absl::StrCat("the end of the state, with any jobs after job ",
                                 survey.last_job(), " and any submit keys"));
  } else if (!found.has_end) {
    lost->emplace_back(
        "the end of the state, with all of its jobs and submit keys, and possibly settings, hosts "
        "and recorded usage");
  }
  state::StateBuilder builder;
  RETURN_IF_ERROR(read_records(totals, found.others, &builder, lost));
  return builder.finish();
}

}  // namespace xce::service

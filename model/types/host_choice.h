// Which hosts a job may run on: by features, by name and by its queue's hosts. PURE.
#ifndef XCE_MODEL_TYPES_HOST_CHOICE_H_
#define XCE_MODEL_TYPES_HOST_CHOICE_H_

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "model/types/host.h"
#include "model/types/host_names.h"
#include "model/types/job.h"

namespace xce {

// "intel&(ib|opa)", "[rack1|rack2]". & binds closer than |. Of what stands in brackets all hosts of
// a job must have the same one.
class FeatureRule {
 public:
  FeatureRule() = default;  // any host
  // InvalidArgument says what is wrong.
  static absl::StatusOr<FeatureRule> parse(std::string_view text);

  // In how many ways the hosts of a job can be alike, as brackets ask for; without: 1.
  size_t ways() const { return ways_; }
  bool allows(const std::vector<std::string>& features, size_t way) const;
  // A bit for each way that allows these features.
  uint64_t ways_allowing(const std::vector<std::string>& features) const;
  size_t terms() const;  // number of names and operators

 private:
  struct Program;
  class Parser;

  std::shared_ptr<const Program> program_;  // null: any host
  size_t ways_ = 1;
};

class HostChoice {
 public:
  // InvalidArgument begins with the field that is wrong: features, wanted_hosts, refused_hosts, or
  // hosts, which are the queue's.
  static absl::StatusOr<HostChoice> of(const JobSpec& spec, const Queue& queue);
  // The same job in a queue that has these hosts.
  HostChoice in_queue_with(HostNames hosts) const;

  // All hosts of a job must be allowed in one and the same way, of those from 0 to ways() - 1.
  size_t ways() const { return preferred_ways_ + features_.ways(); }
  bool allows(const HostAttrs& host, size_t way) const;
  bool allows(const HostAttrs& host) const;  // in any way
  // An upper estimate of what the host lists cost per host, in comparisons of a name.
  size_t search_work() const;
  // These must be among the job's hosts. allows() does not look at them.
  const HostNames& wanted() const { return wanted_; }

 private:
  friend class HostJudge;
  using Ways = std::bitset<128>;

  bool allows_name_and_size(const HostAttrs& host) const;
  Ways ways_allowing(const std::vector<std::string>& features) const;

  FeatureRule features_, preferred_;
  size_t preferred_ways_ = 0;  // the first ways are those of preferred_
  uint32_t min_tmp_mb_ = 0, min_sockets_ = 0, min_cores_ = 0, min_threads_ = 0;
  HostNames wanted_, refused_, of_queue_;
};

// Applies a HostChoice to many hosts. Evaluates a long feature rule once per list of features.
class HostJudge {
 public:
  using Ways = HostChoice::Ways;

  explicit HostJudge(const HostChoice& choice) : choice_(choice) {}  // which must outlive it

  // A bit for each way in which the choice allows the host.
  Ways ways_of(const HostAttrs& host);
  // The cost since the last call, where 1 is about 0.15 microseconds. Short texts cost nothing.
  size_t take_work();

 private:
  const HostChoice& choice_;
  std::map<std::vector<std::string>, Ways> known_;  // by features
  size_t work_ = 0;
};

// Whether this resource is what is asked for: "gpu:h100" is a "gpu".
bool is_kind_of(std::string_view has, std::string_view asked);

}  // namespace xce

#endif  // XCE_MODEL_TYPES_HOST_CHOICE_H_

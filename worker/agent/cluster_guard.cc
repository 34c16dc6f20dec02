#include "worker/agent/cluster_guard.h"

#include <spdlog/spdlog.h>
#include <xce/errnox.h>

#include <algorithm>
#include <fstream>
#include <utility>
#include <vector>

#include "common/base/new_file.h"
#include "worker/agent/clock.h"

namespace xce::worker {
namespace {

// The log of a restored cluster begins above this index, which no other log reaches.
constexpr Index kRestoredLogStart = Index{1} << 40;

}  // namespace

bool is_denial(int status) {
  return status == -E_XCE_PERM || status == -E_XCE_AUTH || status == -E_XCE_INVALID;
}

MembershipFile local_membership_file(const std::string& path) {
  const auto read = [path] {
    std::string text;
    std::ifstream in(path);
    std::getline(in, text, '\0');
    return text;
  };
  return {path, read, [path](const std::string& text) { return write_new_file(path, text, 0644); }};
}

ClusterGuard::ClusterGuard(MembershipFile file, const HostAttrs& host, client::Link* link)
    : file_(std::move(file)),
      host_(host.name),
      worker_id_(host.worker_id),
      data_dir_id_(host.data_dir_id),
      link_(link),
      own_(read_file()),
      id_at_start_(own_.cluster_id),
      saved_(id_at_start_ != 0 ? format_membership(own_) : "") {}

// The controllers count reports by the host's name.
Membership ClusterGuard::read_file() const {
  Membership stored = file_.read ? parse_membership(file_.read()) : Membership();
  if (!stored.host.empty() && stored.host != host_) stored.reports = 0;
  return stored;
}

void ClusterGuard::inherit(uint64_t cluster_id) {
  if (own_.cluster_id != 0 || cluster_id == 0) return;
  spdlog::info("this worker belongs to cluster {}, whose jobs still run on this host", cluster_id);
  own_.cluster_id = cluster_id;
  save();
}

int ClusterGuard::check(const xce_hello_t& hello, const std::function<bool()>& has_jobs) {
  if (hello.cluster_id == 0) return 0;
  const Relation before = relation_;
  if (keeps_out() && !saved_.empty() && read_file().cluster_id == 0) {
    spdlog::warn("{} was removed, so this worker joins cluster {}", file_.name, hello.cluster_id);
    own_ = {};
    copy_.reset();
    saved_.clear();
  }
  const bool is_own_id = own_.cluster_id == hello.cluster_id;
  if (hello.cluster_id != found_.cluster_id)
    found_ = is_own_id ? own_ : Membership{hello.cluster_id};
  found_connection_ = link_->generation();
  found_.index = hello.applied;
  found_.reports = hello.outbox_applied;
  if (const int status = read_lineage(); status < 0) return status;
  if (own_.cluster_id == 0) {
    relation_ = Relation::kOwn;
  } else if (is_own_id) {
    examine_own_cluster(has_jobs);
  } else if (const int status = examine_other_cluster(has_jobs()); status < 0) {
    return status;
  }
  if (relation_ != before || relation_ == Relation::kRestored) log_change(before);
  if (keeps_out() || own_.cluster_id == 0) return 0;
  const bool is_news = !is_own_id || own_.founder_id != found_.founder_id;
  Membership seen = found_;
  if (is_own_id && !hello.joined) {  // the join may yet show that this state is outdated
    seen.index = own_.index;
    seen.reports = own_.reports;
  }
  own_ = move_to(own_, seen);
  stranger_id_ = 0;
  copy_.reset();
  if (is_news) save();
  return 0;
}

int ClusterGuard::read_lineage() {
  // The time of a restore changes when the controllers' clocks are corrected.
  const bool may_change =
      keeps_out() && found_.cluster_id != own_.cluster_id && found_.restored_ms != 0;
  if (found_.founder_id != 0 && !may_change) return 0;
  ClusterStatus status;
  if (const int rc = link_->cluster_status(&status); rc < 0) return is_denial(rc) ? 0 : rc;
  if (status.cluster_id != found_.cluster_id) return -E_XCE_NOT_READY;  // others have answered
  found_.founder_id = status.founder_id;
  found_.restored_ms = status.restored_ms;
  if (status.restored_ms != 0)
    found_.local_restored_ms =
        wall_ms() - std::max<int64_t>(link_->time_ms() - status.restored_ms, 0);
  return 0;
}

int ClusterGuard::read_host_record(HostRecord* record) {
  std::vector<Host> hosts;
  if (const int status = link_->hosts(&hosts); status < 0) return status;
  const auto own = std::find_if(hosts.begin(), hosts.end(), [this](const Host& host) {
    return worker_id_ != 0 && host.attrs.name == host_ && host.attrs.worker_id == worker_id_;
  });
  if (own == hosts.end())
    *record = HostRecord::kNone;
  else if (own->attrs.data_dir_id == 0 || own->attrs.data_dir_id == data_dir_id_)
    *record = HostRecord::kThisDirectory;
  else
    *record = HostRecord::kOtherDirectory;
  return 0;
}

void ClusterGuard::examine_own_cluster(const std::function<bool()>& has_jobs) {
  // Without reports, the current state can look like that copy. Only jobs are worth this risk.
  if (copy_ && copy_has_refused_ && !has_jobs()) copy_.reset();
  if (!copy_) copy_has_refused_ = false;
  const bool is_outdated =
      relation_to_same_id(own_, found_, found_.reports != 0 || keeps_out()) != Relation::kOwn ||
      (copy_ && is_grown_copy(own_, *copy_, found_, found_connection_));
  if (is_outdated) {
    save();  // so that the worker also keeps out after a restart
    copy_ = OutdatedCopy{found_, found_connection_};
  }
  relation_ = is_outdated ? Relation::kOutdated : Relation::kOwn;
}

// The worker may not know either cluster's founder, so a restored cluster is also recognized by
// its record of this worker. That is asked only once.
int ClusterGuard::examine_other_cluster(bool has_jobs) {
  if (stranger_awaits_jobs_ && !has_jobs) stranger_id_ = 0;
  Relation relation = relation_to_other_id(own_, found_, HostRecord::kNone);
  if (relation == Relation::kForeign && stranger_id_ != found_.cluster_id) {
    HostRecord record = HostRecord::kNone;
    const int status = read_host_record(&record);
    if (status < 0 && !is_denial(status)) return status;
    // After a denial the join will be refused too, which dismisses the host.
    if (status < 0 && found_.index >= kRestoredLogStart) record = HostRecord::kThisDirectory;
    // The cluster of an earlier directory may be stale, so it must not cost a running job.
    stranger_awaits_jobs_ = has_jobs && record == HostRecord::kOtherDirectory;
    if (stranger_awaits_jobs_) record = HostRecord::kNone;
    relation = relation_to_other_id(own_, found_, record);
    stranger_id_ = found_.cluster_id;
  }
  relation_ = relation;
  return 0;
}

void ClusterGuard::log_change(Relation before) const {
  if (relation_ == Relation::kRestored && found_.index < kRestoredLogStart) {
    spdlog::warn("this worker leaves cluster {} and returns to cluster {}, which knows its host",
                 own_.cluster_id, found_.cluster_id);
  } else if (relation_ == Relation::kRestored) {
    spdlog::warn(
        "cluster {} was restored from a backup and is now cluster {}; this worker has joined the "
        "restored cluster",
        own_.cluster_id, found_.cluster_id);
  } else if (keeps_out()) {
    spdlog::error(
        "this worker's data directory belongs to cluster {}, but the controllers {}. The worker "
        "keeps its jobs and does not join. Start the controllers with their current data, or "
        "restore a backup. To join these controllers instead, which kills every job that they do "
        "not know, remove the file {}",
        own_.cluster_id,
        relation_ == Relation::kOutdated ? "have an older state of that cluster"
                                         : "belong to cluster " + std::to_string(found_.cluster_id),
        file_.name);
  } else if (before > Relation::kRestored && own_.cluster_id != 0) {
    spdlog::info("the controllers of cluster {} are back", own_.cluster_id);
  }
}

void ClusterGuard::restrict(Join* join) const {
  join->cluster_id = cluster_id();
  join->seen_index = keeps_out() ? kKeepsOut : joined_id_ == own_.cluster_id ? own_.index : 0;
}

// The ID of a new cluster is final only once it has committed an entry, such as this join.
void ClusterGuard::joined() {
  joined_id_ = found_.cluster_id;
  if (own_.cluster_id == 0) {
    own_ = found_;
    save();
  } else if (own_.cluster_id == found_.cluster_id) {
    own_.index = found_.index;
    own_.reports = found_.reports;
    // The host was removed, so its count begins again. After a crash, the stored count would make
    // the controllers look outdated.
    if (own_.reports < parse_membership(saved_).reports) save();
  }
}

void ClusterGuard::refused_as_newer() {
  if (keeps_out()) return;
  save();
  // A later primary of this copy cannot recognize it. On another connection, the last hello may
  // have come from the current controllers.
  copy_has_refused_ = link_->generation() == found_connection_;
  if (copy_has_refused_) copy_ = OutdatedCopy{found_, found_connection_};
  log_change(std::exchange(relation_, Relation::kOutdated));
}

void ClusterGuard::save() {
  if (!file_.write || own_.cluster_id == 0 || keeps_out()) return;
  own_.host = host_;
  const std::string text = format_membership(own_);
  if (text == saved_) return;
  if (const absl::Status written = file_.write(text); written.ok())
    saved_ = text;
  else
    spdlog::warn(
        "{}; the cluster ID was not saved, so this worker may not recognize its cluster after a "
        "restart",
        std::string(written.message()));
}

}  // namespace xce::worker

#include "libxce/files/upload.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "common/base/status_macros.h"
#include "libxce/client/operations.h"
#include "libxce/client/services.h"
#include "libxce/files/local_files.h"
#include "model/files/channel.h"
#include "model/files/content.h"

namespace xce::files {
namespace {

constexpr int kUploadGreetMs = 10'000;

class Uploader {
 public:
  Uploader(const CallCluster& call, const UploadRequest& request, Manifest manifest)
      : call_(call), request_(request), manifest_(std::move(manifest)) {}

  // May be called again with another stream.
  absl::Status run(Connected stream) {
    Channel channel(std::move(stream.socket), stream.key, net::TlsSession::Side::kClient);
    RETURN_IF_ERROR(channel.greet(kUploadGreetMs));
    RETURN_IF_ERROR(call_([this](xcecli_ctx_t ctx) {
      cluster_ = client::cluster_name(ctx);
      return 0;
    }));
    ASSIGN_OR_RETURN(const Fields limits, channel.ask(Kind::kLimits, {}));
    result_.snapshot = request_.snapshot;
    if (request_.snapshot.empty()) {
      RETURN_IF_ERROR(check_size(manifest_, limits.number(0)));
      if (!std::exchange(is_hashed_, true))
        RETURN_IF_ERROR(local(hash_local_files(request_.directory, &manifest_)));
      RETURN_IF_ERROR(delete_expired(&channel, limits));  // first, because the disk may be full
      RETURN_IF_ERROR(send_snapshot(&channel));
    }
    ASSIGN_OR_RETURN(const Fields copy,
                     channel.ask(Kind::kCopy, Fields::of(cluster_, result_.snapshot)));
    result_.work_dir = copy.text(0);
    return absl::OkStatus();
  }

  const Uploaded& result() const { return result_; }

 private:
  // NotFound would lead to another host.
  static absl::Status local(const absl::Status& status) {
    return absl::IsNotFound(status) ? absl::FailedPreconditionError(status.message()) : status;
  }

  absl::Status send_snapshot(Channel* channel) {
    RETURN_IF_ERROR(channel->send(Kind::kUpload));
    RETURN_IF_ERROR(channel->send_data(encode_manifest(manifest_)));
    RETURN_IF_ERROR(channel->end_body());
    ASSIGN_OR_RETURN(const std::string_view answer, channel->expect(Kind::kData));
    const std::string wanted(answer);
    const auto send = [channel](std::string_view piece) { return channel->send_data(piece); };
    for (size_t i = 0; i < std::min(wanted.size(), manifest_.size()); ++i) {
      if (wanted[i] != '1' || manifest_[i].type == Entry::kLink) continue;
      RETURN_IF_ERROR(local(read_pieces(request_.directory + "/" + manifest_[i].path, send)));
      RETURN_IF_ERROR(channel->end_body());
      ++result_.sent_files;
      result_.sent_bytes += manifest_[i].size;
    }
    ASSIGN_OR_RETURN(const Fields stored, channel->answer());
    result_.snapshot = stored.text(0);
    result_.files = manifest_.size();
    result_.bytes = total_bytes(manifest_);
    return absl::OkStatus();
  }

  // Without a replica, nothing shows which copy a service will run in again.
  absl::StatusOr<bool> has_idle_service(const std::string& user) const {
    std::vector<ServiceRecord> services;
    RETURN_IF_ERROR(call_([&](xcecli_ctx_t ctx) { return client::services(ctx, &services); }));
    return std::any_of(services.begin(), services.end(), [&user](const ServiceRecord& service) {
      return service.user == user && service.replicas.empty();
    });
  }

  // Only the controllers know whether a job still needs a copy.
  absl::Status delete_expired(Channel* channel, const Fields& limits) {
    ASSIGN_OR_RETURN(Fields copies, channel->ask(Kind::kExpired, Fields::of(cluster_)));
    JobFilter filter;
    filter.user = limits.text(2);
    filter.states = kAliveStates;
    if (!copies.all.empty()) {
      ASSIGN_OR_RETURN(const bool keeps_all, has_idle_service(filter.user));
      if (keeps_all) copies.all.clear();
    }
    while (!copies.all.empty()) {
      client::JobPage page;
      RETURN_IF_ERROR(call_([&](xcecli_ctx_t ctx) { return client::jobs(ctx, filter, &page); }));
      const auto is_needed = [&page](const std::string& copy) {
        return std::any_of(page.jobs.begin(), page.jobs.end(), [&copy](const Job& job) {
          return absl::StartsWith(job.spec.work_dir, copy);
        });
      };
      copies.all.erase(std::remove_if(copies.all.begin(), copies.all.end(), is_needed),
                       copies.all.end());
      filter.after_id = page.next_after_id;
      if (filter.after_id == 0) break;
    }
    copies.all.insert(copies.all.begin(), cluster_);
    ASSIGN_OR_RETURN(const Fields gone, channel->ask(Kind::kDelete, copies));
    if (request_.on_deleted)
      for (const std::string& what : gone.all) request_.on_deleted(what, limits.number(1));
    return absl::OkStatus();
  }

  const CallCluster& call_;
  const UploadRequest& request_;
  Manifest manifest_;
  bool is_hashed_ = false;
  std::string cluster_;
  Uploaded result_;
};

}  // namespace

absl::StatusOr<Uploaded> upload(const CallCluster& call, const UploadRequest& request) {
  Manifest manifest;
  if (request.snapshot.empty()) {
    ASSIGN_OR_RETURN(manifest, list_local_files(request.directory));
  }
  Uploader uploader(call, request, std::move(manifest));
  RETURN_IF_ERROR(with_stream(call, {0, request.queue}, [&uploader](Connected stream) {
    return uploader.run(std::move(stream));
  }));
  return uploader.result();
}

}  // namespace xce::files

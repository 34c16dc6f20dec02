#include "cli/commands/setup/record_exchange.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <ctime>
#include <filesystem>
#include <future>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/commands/setup/machine_file.h"
#include "cli/commands/setup/record_merge.h"
#include "common/base/detached.h"
#include "common/base/status_macros.h"
#include "frontend/session/terminal.h"
#include "libxce/client/access.h"
#include "model/access/certificate_record.h"
#include "model/tls/pki.h"
#include "model/tls/records.h"
#include "model/tls/replacement.h"

namespace xce::cli {
namespace {

constexpr int kExchangePatienceMs = 2000, kOneRecordPatienceMs = 400;
constexpr int kChangePollMs = 250;
constexpr std::chrono::seconds kExchangeRetry(5), kExchangeInterval(3600);

Connection with_patience(Connection connection, int patience_ms) {
  if (!connection.deadline_given) connection.deadline_ms = patience_ms;
  connection.deadline_given = true;
  connection.notice = false;
  return connection;
}

absl::Status replaced_authority_error(const std::string& dir) {
  return absl::FailedPreconditionError(absl::StrCat(
      dir, " has another cluster's authority, or one that this cluster has replaced. Use a newer ",
      "copy, or complete the replacement in this one with 'xce pki replace --force'"));
}

bool trusts_revoked_authority(const std::string& dir, const std::vector<CertificateRecord>& log) {
  const std::vector<std::string> trusted = net::pki_authority_serials(dir);
  return std::any_of(log.begin(), log.end(), [&trusted](const CertificateRecord& record) {
    return record.revoked_s != 0 &&
           std::find(trusted.begin(), trusted.end(), record.serial) != trusted.end();
  });
}

absl::Status write_records(Session& session, const std::vector<CertificateRecord>& records) {
  for (size_t at = 0; at < records.size();) {
    CertificateControl control;
    while (at < records.size() && control.records.size() < kMaxRecordsPerWrite)
      control.records.push_back(records[at++]);
    RETURN_IF_ERROR(session.write("cannot record certificates", control).status());
  }
  return absl::OkStatus();
}

// Both files only grow.
std::pair<uintmax_t, uintmax_t> record_sizes(const std::string& dir) {
  std::error_code missing;
  return {std::filesystem::file_size(dir + "/issued.txt", missing),
          std::filesystem::file_size(dir + "/ledger.txt", missing)};
}

class RecordKeeper {
 public:
  RecordKeeper(Connection connection, std::string dir)
      : connection_(std::move(connection)), dir_(std::move(dir)) {}

  [[noreturn]] void run() {
    exchange();
    first_attempt_.set_value();
    while (true) {
      sleep_ms(kChangePollMs);
      if (std::chrono::steady_clock::now() >= due_ || (is_equal_ && record_sizes(dir_) != sizes_))
        exchange();
    }
  }

  bool is_confirmed() const {
    std::shared_future<void>(has_tried_).wait();
    return is_confirmed_;
  }

 private:
  void exchange() {
    sizes_ = record_sizes(dir_);
    const absl::Status kept = exchange_records(connection_, dir_);
    is_equal_ = kept.ok();
    due_ = std::chrono::steady_clock::now() + (is_equal_ ? kExchangeInterval : kExchangeRetry);
    if (kept.ok()) is_confirmed_ = true;
    if (std::exchange(last_failure_, kept.code()) != kept.code() && !kept.ok())
      complain(absl::StrCat("cannot exchange the certificates' records with the controllers: ",
                            kept.message()));
  }

  const Connection connection_;
  const std::string dir_;
  std::promise<void> first_attempt_;
  const std::shared_future<void> has_tried_ = first_attempt_.get_future();
  std::atomic<bool> is_confirmed_ = false;
  // Only for run():
  bool is_equal_ = false;
  std::pair<uintmax_t, uintmax_t> sizes_;
  std::chrono::steady_clock::time_point due_;
  absl::StatusCode last_failure_ = absl::StatusCode::kOk;
};

}  // namespace

bool is_cluster_authority(const Connection& connection, const std::string& dir) {
  const absl::StatusOr<std::string> trusted = read_setup_file(connection.tls.ca);
  const absl::StatusOr<std::string> own = read_setup_file(dir + "/ca.crt");
  return trusted.ok() && own.ok() && net::pki_share_authority(*own, *trusted);
}

absl::Status exchange_records(const Connection& connection, const std::string& dir) {
  if (!is_cluster_authority(connection, dir)) return replaced_authority_error(dir);
  ASSIGN_OR_RETURN(const auto session,
                   Session::open(with_patience(connection, kExchangePatienceMs)));
  ASSIGN_OR_RETURN(const auto log, session->read<std::vector<CertificateRecord>>(
                                       "cannot list certificates", client::certificates));
  if (trusts_revoked_authority(dir, log)) return replaced_authority_error(dir);
  const int64_t now_s = std::time(nullptr);
  RETURN_IF_ERROR(net::pki_refresh_revocations(dir, now_s));  // 0.3 wrote them only to ca.crl
  ASSIGN_OR_RETURN(const auto own, net::pki_records(dir));
  const MissingRecords missing = missing_records(own, log, now_s);
  // The directory comes first, because the write can revoke this connection's certificate.
  RETURN_IF_ERROR(net::pki_add_records(dir, missing.in_directory));
  return write_records(*session, missing.in_log);
}

void try_to_record_certificate(const Connection& connection, const std::string& path) {
  const auto record = net::pki_record_of(read_setup_file(path).value_or(""));
  if (!record.ok()) return;
  const auto session = Session::open(with_patience(connection, kOneRecordPatienceMs));
  if (session.ok()) write_records(**session, {*record}).IgnoreError();
}

absl::StatusOr<std::function<bool()>> keep_exchanging_records(const Connection& connection,
                                                              const std::string& dir) {
  const auto keeper = std::make_shared<RecordKeeper>(connection, dir);
  if (!run_detached([keeper] { keeper->run(); }))
    return absl::UnavailableError("cannot start a thread");
  return std::function<bool()>([keeper] { return keeper->is_confirmed(); });
}

}  // namespace xce::cli

// The notifier against a fake controller with one job, and a script in place of sendmail.
#include "scheduler/pipeline/notifier.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <xce/errnox.h>

#include <fstream>
#include <thread>

namespace xce::sched {
namespace {

using Ids = std::vector<std::string>;

class NotifierTest : public ::testing::Test, public client::Link {
 protected:
  NotifierTest() {
    JobOptions options;
    options.mail = "ann";
    job_.id = 7;
    job_.state = JobState::kFailed;
    job_.end_ms = 1;
    job_.spec.options = options;
    options_.retry_pauses_ms = {0, 0};
    options_.sendmail =
        ::testing::TempDir() + ::testing::UnitTest::GetInstance()->current_test_info()->name();
    std::ofstream(options_.sendmail + ".ids").flush();
  }

  void attach(client::Reflector*) override {}
  uint64_t generation() override { return 1; }
  int jobs(const JobFilter& filter, client::JobPage* page) override {
    const std::lock_guard<std::mutex> lock(mutex_);
    if (!filter.to_notify && on_read_) on_read_();
    if (filter.to_notify ? due_ : !archived_) page->jobs = {job_};
    return 0;
  }
  int history(const JobFilter&, client::JobPage* page) override {
    const std::lock_guard<std::mutex> lock(mutex_);
    page->jobs = {job_};
    return 0;
  }
  int write(const Op& op, Result*) override {
    const std::lock_guard<std::mutex> lock(mutex_);
    const int status = on_write_ ? on_write_() : 0;
    due_ = false;
    job_.reason = job_.reason.text() + std::get<JobControl>(op).modify.comment.get();
    ++writes_;
    written_.notify_all();
    return status;
  }

  // Runs the notifier until it has written that often. Returns the Message-ID of each attempt.
  Ids run(int exit_code, int writes = 1) {
    std::ofstream(options_.sendmail) << "#!/bin/sh\n(echo \"$@\"; cat) | tee \"$0.mail\" | sed -n "
                                        "'s/^Message-ID: //p' >>\"$0.ids\"\nexit "
                                     << exit_code << "\n";
    chmod(options_.sendmail.c_str(), 0700);
    Notifier notifier(
        this, [] { return 1; }, options_, [](xce_log_level_t, const std::string&) {});
    std::thread thread([&notifier] { notifier.run(); });
    {
      std::unique_lock<std::mutex> lock(mutex_);
      EXPECT_TRUE(
          written_.wait_for(lock, std::chrono::seconds(20), [&] { return writes_ >= writes; }));
    }
    notifier.stop();
    thread.join();
    Ids ids;
    std::ifstream file(options_.sendmail + ".ids");
    for (std::string id; std::getline(file, id);) ids.push_back(id);
    return ids;
  }

  NotifierOptions options_;
  std::mutex mutex_;  // guards the rest while run() runs
  std::condition_variable written_;
  Job job_;
  bool due_ = true, archived_ = false;
  int writes_ = 0;
  std::function<void()> on_read_;
  std::function<int()> on_write_;  // returns the status; the write is applied in any case
};

TEST_F(NotifierTest, RetriesATemporaryFailureAndThenRecordsIt) {
  EXPECT_EQ(run(75), Ids(3, "<xce-7-1@xce>"));
  EXPECT_EQ(job_.reason, "the notification email was not sent: " + options_.sendmail +
                             " ended with 75 (3 attempts)");
}

TEST_F(NotifierTest, RecordsAPermanentFailureOnceWhenTheAnswerIsLost) {
  on_write_ = [this] { return writes_ == 0 ? -E_XCE_NOT_READY : 0; };
  EXPECT_EQ(run(67, /*writes=*/2), Ids{"<xce-7-1@xce>"});
  EXPECT_EQ(job_.reason,
            "the notification email was not sent: " + options_.sendmail + " ended with 67");
}

TEST_F(NotifierTest, NamesTheSenderOnlyIfOneIsSet) {
  const auto sent = [this] {
    due_ = true;
    run(0, writes_ + 1);
    std::string text;
    std::getline(std::ifstream(options_.sendmail + ".mail"), text, '\0');
    return text.substr(0, text.find("Subject:"));
  };
  EXPECT_EQ(sent(), "-t -i\nTo: ann\n");
  options_.mail_from = "xce@example.org";
  EXPECT_EQ(sent(), "-t -i -f xce@example.org\nFrom: xce@example.org\nTo: ann\n");
}

TEST(MailSender, IsOnePlainAddress) {
  EXPECT_TRUE(is_valid_sender("no-reply+xce@mail.example.org"));
  for (const char* wrong :
       {"", "xce", "xce@", "@a.org", "a@b@c", "-x@a.org", "a@b,c", "X <a@b>", "a@b\nBcc: c"})
    EXPECT_FALSE(is_valid_sender(wrong)) << wrong;
  EXPECT_FALSE(is_valid_sender("a@" + std::string(253, 'b')));
}

TEST_F(NotifierTest, DeliversForAJobThatWasArchivedMeanwhile) {
  archived_ = true;
  EXPECT_EQ(run(0), Ids{"<xce-7-1@xce>"});
}

TEST_F(NotifierTest, LeavesASecondEndOnTheListWhenItComesDuringTheDelivery) {
  int reads = 0;
  on_read_ = [&] { job_.end_ms += ++reads == 2 ? 1 : 0; };
  EXPECT_EQ(run(0), (Ids{"<xce-7-1@xce>", "<xce-7-2@xce>"}));
}

TEST_F(NotifierTest, DeliversASecondEndThatItsAcknowledgementRemoved) {
  on_write_ = [this] {
    job_.end_ms = 2;
    return 0;
  };
  EXPECT_EQ(run(0, /*writes=*/2), (Ids{"<xce-7-1@xce>", "<xce-7-2@xce>"}));
}

TEST_F(NotifierTest, RecordsThatTheUserIsOverTheHourlyLimit) {
  options_.most_an_hour = 0;
  EXPECT_EQ(run(0), Ids{});
  EXPECT_EQ(job_.reason.text().rfind("no notification was sent: the limit is 0", 0), 0U)
      << job_.reason;
}

}  // namespace
}  // namespace xce::sched

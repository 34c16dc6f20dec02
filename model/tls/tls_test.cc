#include "model/tls/tls.h"

#include <gtest/gtest.h>
#include <malloc.h>
#include <openssl/crypto.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "model/tls/pki.h"
#include "model/tls/testing/raw_tls_client.h"

namespace xce::net {
namespace {

using Side = TlsSession::Side;

CertIdentity who(Role role, const std::string& name) {
  CertIdentity out;
  out.role = role;
  out.name = name;
  return out;
}

class TlsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = ::testing::TempDir() + "/tls.XXXXXX";
    ASSERT_NE(mkdtemp(pattern.data()), nullptr);
    dir_ = pattern;
    ASSERT_TRUE(pki_init(ca()).ok());
  }
  void TearDown() override { std::filesystem::remove_all(dir_); }

  std::string ca() const { return dir_ + "/ca"; }
  TlsFiles issue(Role role, const std::string& name, int days = kCertDays) {
    auto files = pki_issue(ca(), who(role, name), days);
    EXPECT_TRUE(files.ok()) << files.status();
    return files.ok() ? *files : TlsFiles{};
  }
  static std::shared_ptr<const TlsContext> context(const TlsFiles& files) {
    auto made = TlsContext::load(files);
    EXPECT_TRUE(made.ok()) << made.status();
    return made.ok() ? *made : nullptr;
  }

  std::string dir_;
};

// The fixture has used OpenSSL before any TLS context exists, as the authority's commands do.
TEST_F(TlsTest, ExitLeavesOpenSslToTheDetachedThreads) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto leave = [this] {
    TearDown();
    exit(OPENSSL_atexit([] { _exit(1); }) == 1 ? 0 : 2);
  };
  EXPECT_EXIT(leave(), ::testing::ExitedWithCode(0), "");
}

// Two sessions, and what each made of the other.
struct Pair {
  Pair(std::shared_ptr<const TlsContext> c, std::shared_ptr<const TlsContext> s)
      : client(std::move(c), Side::kClient), server(std::move(s), Side::kServer) {}
  // Carries bytes to and fro until there are none or one side has failed and has told the other.
  void run() {
    while (client.has_output() || server.has_output()) {
      const std::string up = client.take_output(), down = server.take_output();
      if (!up.empty() && server_status.ok()) server_status = server.feed(up, &at_server);
      if (!down.empty() && client_status.ok()) client_status = client.feed(down, &at_client);
    }
  }
  TlsSession client, server;
  absl::Status client_status, server_status;
  std::string at_client, at_server;
};

bool mentions(const absl::Status& status, const std::string& part) {
  return std::string(status.message()).find(part) != std::string::npos;
}

TEST_F(TlsTest, BothSidesKnowEachOtherAndBytesArrive) {
  Pair pair(context(issue(Role::kWorker, "host1")), context(issue(Role::kController, "2")));
  pair.client.write("early");  // kept until the handshake is over
  pair.run();
  ASSERT_TRUE(pair.client.established() && pair.server.established());
  EXPECT_EQ(to_string(pair.server.peer()), "worker host1");
  EXPECT_EQ(to_string(pair.client.peer()), "controller 2");
  const std::string much(3 << 20, 'x');
  pair.client.write(much);
  pair.server.write("answer");
  pair.run();
  EXPECT_EQ(pair.at_server, "early" + much);
  EXPECT_EQ(pair.at_client, "answer");
  EXPECT_TRUE(pair.client_status.ok() && pair.server_status.ok());
}

TEST_F(TlsTest, ASessionKeepsNoMemoryOfWhatItHasSent) {
  const auto heap = [] { return mallinfo2().uordblks + mallinfo2().hblkhd; };
  Pair pair(context(issue(Role::kUser, "ann")), context(issue(Role::kController, "1")));
  pair.run();
  const std::string much(4 << 20, 'x');
  const size_t before = heap();
  pair.server.write(much);
  EXPECT_GT(pair.server.take_output().size(), much.size());
  EXPECT_LT(heap(), before + (1 << 20));
}

// A server whose client is not a TlsSession.
class ForeignClientTest : public TlsTest {
 protected:
  void SetUp() override {
    TlsTest::SetUp();
    client_ = std::make_unique<RawTlsClient>(issue(Role::kUser, "ann"));
    server_ = std::make_unique<TlsSession>(context(issue(Role::kController, "1")), Side::kServer);
    ASSERT_TRUE(deliver().ok());
    ASSERT_TRUE(client_->handshake(server_->take_output()));
    ASSERT_TRUE(deliver().ok());
    ASSERT_TRUE(server_->established());
  }
  absl::Status deliver() { return server_->feed(client_->take_output(), &plain_); }
  void expect_further_input_is_refused_and_discarded() {
    const auto heap = [] { return mallinfo2().uordblks + mallinfo2().hblkhd; };
    const std::string junk(64 << 10, 'x');
    const size_t before = heap();
    int accepted = 0;
    for (int i = 0; i < 100; ++i) accepted += server_->feed(junk, &plain_).ok() ? 1 : 0;
    EXPECT_EQ(accepted, 0);
    EXPECT_LT(heap(), before + (1 << 20));
  }

  std::unique_ptr<RawTlsClient> client_;
  std::unique_ptr<TlsSession> server_;
  std::string plain_;
};

TEST_F(ForeignClientTest, CloseNotifyEndsTheSession) {
  client_->write("last words");
  client_->close_notify();
  EXPECT_TRUE(absl::IsUnavailable(deliver()));
  expect_further_input_is_refused_and_discarded();
  EXPECT_EQ(plain_, "last words");
}

TEST_F(ForeignClientTest, AFailedSessionKeepsNoInput) {
  expect_further_input_is_refused_and_discarded();
}

TEST_F(ForeignClientTest, KeyUpdatesDoNotPileUpAnswers) {
  client_->request_key_update();
  client_->write("still works");
  ASSERT_TRUE(deliver().ok());
  EXPECT_EQ(plain_, "still works");
  for (int i = 0; i < 1000; ++i) {
    client_->request_key_update();
    deliver().IgnoreError();
  }
  EXPECT_LT(server_->take_output().size(), 17u << 10);
}

TEST_F(TlsTest, BytesMayComeOneAtATime) {
  Pair pair(context(issue(Role::kUser, "ann")), context(issue(Role::kController, "1")));
  pair.client.write("hello");
  while (pair.client.has_output() || pair.server.has_output()) {
    for (const char c : pair.client.take_output())
      ASSERT_TRUE(pair.server.feed({&c, 1}, &pair.at_server).ok());
    for (const char c : pair.server.take_output())
      ASSERT_TRUE(pair.client.feed({&c, 1}, &pair.at_client).ok());
  }
  EXPECT_EQ(pair.at_server, "hello");
}

TEST_F(TlsTest, AUsersNumbersAreInTheCertificate) {
  CertIdentity ann = who(Role::kUser, "ann");
  ann.has_ids = true;
  ann.uid = 1234;
  ann.gid = 100;
  const auto files = pki_issue(ca(), ann);
  ASSERT_TRUE(files.ok());
  Pair pair(context(*files), context(issue(Role::kController, "1")));
  pair.run();
  EXPECT_TRUE(pair.server.peer().has_ids);
  EXPECT_EQ(pair.server.peer().uid, 1234u);
  EXPECT_EQ(pair.server.peer().gid, 100u);
}

TEST_F(TlsTest, AnExpiredCertificateIsRefusedOnEitherSide) {
  Pair client(context(issue(Role::kWorker, "old", -1)), context(issue(Role::kController, "1")));
  client.run();
  EXPECT_TRUE(absl::IsUnauthenticated(client.server_status));
  EXPECT_TRUE(mentions(client.server_status, "expired")) << client.server_status;
  EXPECT_TRUE(mentions(client.client_status, "does not accept our certificate"))
      << client.client_status;
  Pair server(context(issue(Role::kWorker, "new")), context(issue(Role::kController, "3", -1)));
  server.run();
  EXPECT_TRUE(absl::IsUnauthenticated(server.client_status));
  EXPECT_TRUE(mentions(server.client_status, "expired")) << server.client_status;
}

TEST_F(TlsTest, AForeignAuthorityIsRefusedOnEitherSide) {
  const std::string foreign = dir_ + "/foreign";
  ASSERT_TRUE(pki_init(foreign).ok());
  auto stranger = pki_issue(foreign, who(Role::kUser, "eve"));
  ASSERT_TRUE(stranger.ok());
  const auto controller = context(issue(Role::kController, "1"));
  Pair distrusting(context(*stranger), controller);
  distrusting.run();
  EXPECT_TRUE(absl::IsUnauthenticated(distrusting.client_status)) << distrusting.client_status;
  stranger->ca = ca() + "/ca.crt";  // it trusts us, we do not trust it
  Pair trusting(context(*stranger), controller);
  trusting.client.write("let me in");
  trusting.run();
  EXPECT_TRUE(absl::IsUnauthenticated(trusting.server_status)) << trusting.server_status;
  EXPECT_TRUE(absl::IsUnauthenticated(trusting.client_status)) << trusting.client_status;
  EXPECT_FALSE(trusting.server.established());
  EXPECT_EQ(trusting.at_server, "");
}

TEST_F(TlsTest, OnlyAControllerIsBelievedAsServer) {
  Pair pair(context(issue(Role::kUser, "ann")), context(issue(Role::kWorker, "host1")));
  pair.client.write("secret");
  pair.run();
  EXPECT_TRUE(absl::IsUnauthenticated(pair.client_status)) << pair.client_status;
  EXPECT_EQ(pair.at_server, "");
}

TEST_F(TlsTest, WhatIsNotTlsIsAnError) {
  TlsSession server(context(issue(Role::kController, "1")), Side::kServer);
  std::string plain;
  const absl::Status status = server.feed(std::string("XCE1C\0\0\0 and more", 17), &plain);
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  EXPECT_TRUE(looks_like_tls("\x16\x03\x01"));
  EXPECT_FALSE(looks_like_tls("XCE1C"));
}

TEST_F(TlsTest, AServerWithoutTlsSaysSoInTls) {
  TlsSession client(context(issue(Role::kUser, "ann")), Side::kClient);
  std::string plain;
  const absl::Status status = client.feed(kTlsMismatch, &plain);
  EXPECT_TRUE(absl::IsUnauthenticated(status)) << status;
}

TEST_F(TlsTest, AnErrorNamesTheFileAndTheCause) {
  const TlsFiles good = issue(Role::kWorker, "host1");
  std::ofstream(dir_ + "/text") << "no certificate";
  for (const auto file : {&TlsFiles::ca, &TlsFiles::cert}) {
    for (const auto& [name, cause] : {std::pair{"/nothing", ": No such file or directory"},
                                      {"/.", ": Is a directory"},
                                      {"/text", ": no certificate"}}) {
      TlsFiles files = good;
      files.*file = dir_ + name;
      const absl::Status status = TlsContext::load(files).status();
      EXPECT_TRUE(mentions(status, (files.*file + cause).c_str())) << status;
    }
  }
}

TEST_F(TlsTest, FilesAreChecked) {
  const TlsFiles good = issue(Role::kWorker, "host1");
  const TlsFiles other = issue(Role::kWorker, "host2");
  TlsFiles files = good;
  files.key = other.key;
  EXPECT_TRUE(mentions(TlsContext::load(files).status(), "mismatch"))
      << TlsContext::load(files).status();
  files = good;
  files.ca = dir_ + "/nothing";
  EXPECT_TRUE(mentions(TlsContext::load(files).status(), "CA file"));
  files.ca.clear();
  EXPECT_TRUE(mentions(TlsCredentials::load(files).status(), "--tls-ca"));
  files = good;
  files.cert = ca() + "/ca.crt";
  files.key = ca() + "/ca.key";
  EXPECT_TRUE(mentions(TlsContext::load(files).status(), "contains no role"));
  struct stat st;
  ASSERT_EQ(stat(good.key.c_str(), &st), 0);
  EXPECT_EQ(st.st_mode & 0777, 0600u);
  ASSERT_EQ(chmod(good.key.c_str(), 0644), 0);
  EXPECT_TRUE(mentions(TlsContext::load(good).status(), "chmod 600"));
}

TEST_F(TlsTest, ARotatedCertificateIsTakenAndABrokenOneIsNot) {
  const TlsFiles files = issue(Role::kWorker, "host1");
  auto credentials = TlsCredentials::load(files, std::chrono::milliseconds(0));
  ASSERT_TRUE(credentials.ok());
  std::string complaint;
  const auto first = (*credentials)->current(&complaint);
  EXPECT_EQ((*credentials)->current(&complaint), first);
  issue(Role::kWorker, "host1");
  const auto second = (*credentials)->current(&complaint);
  EXPECT_NE(second, first);
  EXPECT_EQ(complaint, "");
  std::ofstream(files.cert) << "nonsense";
  EXPECT_EQ((*credentials)->current(&complaint), second);
  EXPECT_NE(complaint, "");
  complaint.clear();
  EXPECT_EQ((*credentials)->current(&complaint), second);
  EXPECT_EQ(complaint, "");
}

TEST_F(TlsTest, FilesThatHangDelayOneConnectionForAMoment) {
  const TlsFiles files = issue(Role::kController, "1");
  auto credentials = TlsCredentials::load(files, std::chrono::milliseconds(0));
  ASSERT_TRUE(credentials.ok());
  std::string complaint;
  const auto known = (*credentials)->current(&complaint);
  // Opening a FIFO that nobody writes to takes for ever, as a file of a server that is away does.
  std::filesystem::remove(files.ca);
  ASSERT_EQ(mkfifo(files.ca.c_str(), 0600), 0);
  const auto begin = std::chrono::steady_clock::now();
  for (int i = 0; i < 100; ++i) EXPECT_EQ((*credentials)->current(&complaint), known);
  EXPECT_LT(std::chrono::steady_clock::now() - begin, std::chrono::seconds(2));
  std::ofstream(files.ca) << "no certificate";  // ends the wait
}

TEST(CertNames, OneRoleAndNothingUnknown) {
  const auto parsed = parse_cert_uris({"https://example.org", "xce:role/worker/host-1.lan"});
  ASSERT_TRUE(parsed.ok());
  EXPECT_EQ(parsed->role, Role::kWorker);
  EXPECT_EQ(parsed->name, "host-1.lan");
  for (const std::vector<std::string>& bad : std::vector<std::vector<std::string>>{
           {},
           {"xce:role/worker"},
           {"xce:role/worker/"},
           {"xce:role/root/x"},
           {"xce:role/worker/a/b"},
           {"xce:role/worker/a b"},
           {std::string("xce:role/worker/a\0b", 19)},
           {"xce:role/worker/a", "xce:role/user/b"},
           {"xce:role/user/a", "xce:ids/1"},
           {"xce:role/user/a", "xce:future"},
       })
    EXPECT_FALSE(parse_cert_uris(bad).ok()) << (bad.empty() ? "" : bad[0]);
}

TEST_F(TlsTest, TheAuthorityIsMadeOnceAndNamesAreChecked) {
  EXPECT_TRUE(absl::IsAlreadyExists(pki_init(ca())));
  EXPECT_TRUE(absl::IsInvalidArgument(pki_issue(ca(), who(Role::kWorker, "a/b")).status()));
  EXPECT_TRUE(absl::IsInvalidArgument(pki_issue(ca(), who(Role::kController, "x")).status()));
  EXPECT_TRUE(absl::IsNotFound(pki_issue(dir_ + "/none", who(Role::kWorker, "a")).status()));
}

TEST_F(TlsTest, DatesAreComparedWithTheTrueTimeWhereThatIsKnown) {
  const auto client = context(issue(Role::kUser, "ann"));
  auto credentials = TlsCredentials::load(issue(Role::kController, "1"));
  ASSERT_TRUE(credentials.ok());
  std::string complaint;
  for (const int days : {0, kCertDays + 1, 0}) {
    (*credentials)->set_time_s(time(nullptr) + int64_t{days} * 86400);
    Pair pair(client, (*credentials)->current(&complaint));
    pair.run();
    EXPECT_EQ(pair.server.established(), days == 0) << days;
  }
}

TEST_F(TlsTest, ARevokedCertificateIsRefusedAndItsOpenConnectionIsOutdated) {
  const TlsFiles old = issue(Role::kUser, "ann"), bob = issue(Role::kUser, "bob");
  const auto client = context(old);
  const TlsFiles server_files = issue(Role::kController, "1");
  auto credentials = TlsCredentials::load(server_files, std::chrono::milliseconds(0));
  ASSERT_TRUE(credentials.ok());
  std::string complaint;
  Pair before(client, (*credentials)->current(&complaint));
  before.run();
  ASSERT_TRUE(before.server.established());
  const auto outdated = [&] {
    return before.server.outdated(*(*credentials)->current(&complaint));
  };
  EXPECT_EQ(outdated(), nullptr);
  (*credentials)->set_time_s(time(nullptr) + int64_t{kCertDays + 1} * 86400);
  EXPECT_STREQ(outdated(), "the connection's certificate has expired");
  (*credentials)->set_time_s(time(nullptr));

  issue(Role::kUser, "ann");  // renewed: both are revoked
  const auto revoked = pki_revoke(ca(), who(Role::kUser, "ann"));
  ASSERT_TRUE(revoked.ok()) << revoked.status();
  EXPECT_EQ(*revoked, 2);
  const auto now = (*credentials)->current(&complaint);
  EXPECT_EQ(complaint, "");
  EXPECT_STREQ(before.server.outdated(*now), "the connection's certificate was revoked");
  Pair after(client, now);
  after.run();
  EXPECT_FALSE(after.server.established());
  EXPECT_TRUE(mentions(after.server_status, "revoked")) << after.server_status;
  EXPECT_TRUE(mentions(after.client_status, "revoked")) << after.client_status;
  Pair other(context(bob), now), renewed(context(issue(Role::kUser, "ann")), now);
  other.run();
  renewed.run();
  EXPECT_TRUE(other.server.established()) << other.server_status;
  EXPECT_TRUE(renewed.server.established()) << renewed.server_status;
}

TEST_F(TlsTest, ARevocationListThatIsGoneForeignOrDamagedIsNotBelieved) {
  const TlsFiles files = issue(Role::kController, "1");
  issue(Role::kUser, "ann");
  ASSERT_TRUE(pki_revoke(ca(), who(Role::kUser, "ann")).ok());
  EXPECT_EQ(pki_revoke(ca(), who(Role::kUser, "eve")).status().code(), absl::StatusCode::kNotFound);
  auto credentials = TlsCredentials::load(files, std::chrono::milliseconds(0));
  ASSERT_TRUE(credentials.ok()) << credentials.status();
  std::string complaint;
  std::filesystem::rename(ca() + "/ca.crl", ca() + "/away");
  EXPECT_TRUE((*credentials)->current(&complaint)->has_crl());
  EXPECT_NE(complaint.find("no longer exists"), std::string::npos) << complaint;
  ASSERT_TRUE(pki_init(dir_ + "/foreign").ok());
  ASSERT_TRUE(pki_issue(dir_ + "/foreign", who(Role::kUser, "ann")).ok());
  ASSERT_TRUE(pki_revoke(dir_ + "/foreign", who(Role::kUser, "ann")).ok());
  TlsFiles with = files;
  with.crl = dir_ + "/foreign/ca.crl";
  EXPECT_TRUE(mentions(TlsContext::load(with).status(), "not signed"));
  std::ofstream(dir_ + "/text") << "no list";
  with.crl = dir_ + "/text";
  EXPECT_TRUE(mentions(TlsContext::load(with).status(), "cannot be read"));
}

TEST(TlsKey, WhoKnowsTheKeyIsBelievedAndNobodyElse) {
  const std::string key(32, 'k'), other(32, 'o');
  Pair pair(TlsContext::of_key(key), TlsContext::of_key(key));
  pair.client.write("early");
  pair.run();
  ASSERT_TRUE(pair.client.established() && pair.server.established()) << pair.server_status;
  pair.server.write(std::string(1 << 20, 'x'));
  pair.run();
  EXPECT_EQ(pair.at_server, "early");
  EXPECT_EQ(pair.at_client.size(), size_t{1} << 20);

  Pair wrong(TlsContext::of_key(other), TlsContext::of_key(key));
  wrong.client.write("secret");
  wrong.run();
  EXPECT_FALSE(wrong.server.established());
  EXPECT_FALSE(wrong.server_status.ok() || wrong.client_status.ok());
  EXPECT_EQ(wrong.at_server, "");
}

TEST_F(TlsTest, ACertificateIsNoSharedKeyNorTheOtherWayRound) {
  const auto key = TlsContext::of_key(std::string(32, 'k'));
  const auto certificate = context(issue(Role::kController, "1"));
  Pair to_key(certificate, key), from_key(key, certificate);
  for (Pair* pair : {&to_key, &from_key}) {
    pair->run();
    EXPECT_FALSE(pair->server.established());
    EXPECT_FALSE(pair->server_status.ok() && pair->client_status.ok());
  }
}

}  // namespace
}  // namespace xce::net

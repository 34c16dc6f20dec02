// Which chains of proxy certificates prove which identity, in real handshakes.
#include "model/tls/host_credential.h"

#include <gmock/gmock.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "model/tls/key_pair.h"
#include "model/tls/proxy.h"
#include "model/tls/testing/test_authority.h"

namespace xce::net {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr char kInstance[] = "xce-00000000000000aa-1";

class HostCredentialTest : public TestAuthority {
 protected:
  void SetUp() override {
    TestAuthority::SetUp();
    scheduler_ = issue(Role::kScheduler);
    controller_ = issue(Role::kController);
  }
  TlsFiles issue(Role role, int days = kCertDays) {
    return pki_issue(ca_, {role, "1"}, days).value();
  }
  static PemPair pair_of(const TlsFiles& files) {
    return read_key_pair({files.cert, files.key}).value();
  }
  HostCredential credential() const {
    return parse_host_credential(make_host_credential(scheduler_, "a:1", "n1", kInstance).value())
        .value();
  }
  static PemPair host_of(const HostCredential& credential) {
    const std::string key = pki_new_key()->secret;
    return {certify_host_key(credential, key).value(), key};
  }
  // One more proxy certificate, whether or not its signer may sign one.
  static PemPair extend(const PemPair& signer, const std::string& common_name,
                        const std::string& key = pki_new_key()->secret) {
    return {
        sign_proxy(parse_certificate(signer.certificate).get(), parse_private_key(signer.key).get(),
                   parse_private_key(key).get(), common_name, 60)
                .value() +
            signer.certificate,
        key};
  }

  // Whom a controller sees. The client is plain OpenSSL, which presents any chain.
  absl::StatusOr<CertIdentity> handshake(const PemPair& client) const {
    const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_method()),
                                                                    SSL_CTX_free);
    const Chain chain = parse_chain(client.certificate);
    SSL_CTX_use_certificate(context.get(), chain[0].get());
    for (size_t i = 1; i < chain.size(); ++i)
      SSL_CTX_add1_chain_cert(context.get(), chain[i].get());
    EXPECT_EQ(SSL_CTX_use_PrivateKey(context.get(), parse_private_key(client.key).get()), 1);
    const std::unique_ptr<SSL, decltype(&SSL_free)> ssl(SSL_new(context.get()), SSL_free);
    SSL_set_bio(ssl.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    TlsSession server(TlsContext::load(controller_).value(), TlsSession::Side::kServer);
    for (int flight = 0; flight < 2; ++flight) {
      SSL_connect(ssl.get());
      std::string sent(BIO_ctrl_pending(SSL_get_wbio(ssl.get())), '\0'), plain;
      BIO_read(SSL_get_wbio(ssl.get()), sent.data(), static_cast<int>(sent.size()));
      if (absl::Status status = server.feed(sent, &plain); !status.ok()) return status;
      const std::string answer = server.take_output();
      BIO_write(SSL_get_rbio(ssl.get()), answer.data(), static_cast<int>(answer.size()));
    }
    EXPECT_TRUE(server.established());
    return server.peer();
  }
  std::string seen_as(const PemPair& client) const {
    const absl::StatusOr<CertIdentity> peer = handshake(client);
    if (!peer.ok()) return absl::StrCat("refused: ", peer.status().message());
    if (peer->voucher == Role::kNone) return to_string(*peer);
    return to_string(*peer) + " by " + to_string({peer->voucher, peer->voucher_name});
  }

  TlsFiles scheduler_, controller_;
};

TEST_F(HostCredentialTest, IsOneShortLineOfAscii) {
  const std::string name(64, 'n');
  const std::string text = make_host_credential(scheduler_, "a:1,b:2", name, name).value();
  EXPECT_LT(text.size(), 4096U);
  EXPECT_TRUE(std::all_of(text.begin(), text.end(), absl::ascii_isprint));
  const HostCredential parsed = parse_host_credential(text).value();
  EXPECT_EQ(parsed.masters, "a:1,b:2");
  EXPECT_EQ(parsed.ca, contents(scheduler_.ca));
  EXPECT_EQ(seen_as(host_of(parsed)), "worker " + name);
}

TEST_F(HostCredentialTest, HasOnlyNamesWithoutTls) {
  const std::string text = make_host_credential({}, "a:1", "n1", "k").value();
  EXPECT_EQ(text, R"({"host":"n1","instance":"k","masters":"a:1"})");
  EXPECT_EQ(parse_host_credential(text)->host, "n1");
}

TEST_F(HostCredentialTest, AHostAndItsUsersShowTheInstanceAndTheHostsKey) {
  const HostCredential given = credential();
  const PemPair host = host_of(given);
  const CertIdentity worker = handshake(host).value();
  EXPECT_EQ(worker.instance_key, kInstance);
  EXPECT_EQ(worker.host_key.size(), 64U);
  EXPECT_EQ(handshake({certify_host_key(given, host.key).value(), host.key})->host_key,
            worker.host_key);
  EXPECT_NE(handshake(host_of(given))->host_key, worker.host_key);

  const TlsFiles files{scheduler_.ca, root_ + "/host.crt", root_ + "/host.key"};
  ASSERT_EQ(replace_key_pair({files.cert, files.key}, host), absl::OkStatus());
  EXPECT_EQ(TlsContext::load(files).value()->own().host_key, worker.host_key);
  const KeyPair key = pki_new_key().value();
  const PemPair ann{pki_vouch(files, {Role::kUser, "ann", true, 7, 8}, key.open, 60).value(),
                    key.secret};
  EXPECT_EQ(seen_as(ann), "user ann by worker n1");
  const CertIdentity user = handshake(ann).value();
  EXPECT_EQ(user.uid, 7U);
  EXPECT_EQ(user.instance_key, kInstance);
  EXPECT_EQ(user.host_key, worker.host_key);
}

// Every issued role, with up to four proxy certificates, each with either form of name.
TEST_F(HostCredentialTest, NoOtherChainProvesAnIdentity) {
  const std::string user = "ann/7/8", host = "n1/key";
  std::vector<std::string> accepted;
  for (const Role role :
       {Role::kUser, Role::kWorker, Role::kScheduler, Role::kApiserver, Role::kController}) {
    std::vector<std::pair<std::string, PemPair>> level = {{name_of(role), pair_of(issue(role))}};
    for (int depth = 1; depth <= 4; ++depth) {
      for (const auto& [path, signer] : std::exchange(level, {})) {
        for (const std::string& name : {user, host}) {
          level.emplace_back(absl::StrCat(path, " ", name), extend(signer, name));
          if (const std::string seen = seen_as(level.back().second); seen.rfind("refused", 0) != 0)
            accepted.push_back(level.back().first + ": " + seen);
        }
      }
    }
  }
  EXPECT_THAT(
      accepted,
      ::testing::UnorderedElementsAre(
          "worker ann/7/8: user ann by worker 1", "controller ann/7/8: user ann by controller 1",
          "apiserver ann/7/8: user ann by apiserver 1", "scheduler n1/key ann/7/8: worker n1",
          "scheduler n1/key n1/key: worker n1",
          "scheduler n1/key ann/7/8 ann/7/8: user ann by worker n1",
          "scheduler n1/key n1/key ann/7/8: user ann by worker n1"));
}

TEST_F(HostCredentialTest, TheHolderCannotChooseAnotherHostOrDoWithoutAKey) {
  const HostCredential given = credential();
  const PemPair alone{given.certificate, given.key};
  EXPECT_THAT(seen_as(alone), StartsWith("refused"));
  EXPECT_THAT(seen_as(extend(alone, "host", given.key)), HasSubstr("a key of its own"));
  const CertIdentity renamed = handshake(extend(alone, "n2/other")).value();
  EXPECT_EQ(renamed.name, "n1");
  EXPECT_EQ(renamed.instance_key, kInstance);
  HostCredential edited = given;
  edited.host = "n2";
  EXPECT_THAT(certify_host_key(edited, pki_new_key()->secret).status().ToString(),
              HasSubstr("another host"));
  // An empty instance key would skip the controllers' checks.
  for (const char* name : {"n1", "n1/", "/key"})
    EXPECT_THAT(seen_as(extend(extend(pair_of(scheduler_), name), "host")), StartsWith("refused"));
}

TEST_F(HostCredentialTest, AChainNeedsTheSignatureOfThisClustersScheduler) {
  EXPECT_THAT(make_host_credential(controller_, "a:1", "n1", "k").status().ToString(),
              HasSubstr("only a scheduler"));
  const PemPair forged{pair_of(scheduler_).certificate, pki_new_key()->secret};
  EXPECT_THAT(seen_as(extend(extend(forged, "n1/key"), "host")), StartsWith("refused"));
  ASSERT_EQ(pki_init(root_ + "/other"), absl::OkStatus());
  scheduler_ = pki_issue(root_ + "/other", {Role::kScheduler, "1"}).value();
  EXPECT_THAT(seen_as(host_of(credential())), StartsWith("refused"));
}

TEST_F(HostCredentialTest, LastsAsLongAsTheCertificateThatSignedIt) {
  const PemPair host = host_of(credential());
  EXPECT_EQ(seconds_of(X509_get0_notAfter(parse_certificate(host.certificate).get())),
            seconds_of(X509_get0_notAfter(parse_certificate(contents(scheduler_.cert)).get())));
  scheduler_ = issue(Role::kScheduler, -1);
  EXPECT_EQ(seen_as(host), "worker n1") << "replacing the scheduler's certificate keeps it";
  EXPECT_THAT(seen_as(host_of(credential())), HasSubstr("expired"));
  ASSERT_TRUE(pki_revoke(ca_, {Role::kScheduler, "1"}).ok());
  EXPECT_THAT(seen_as(host), HasSubstr("revoked"));
}

TEST_F(HostCredentialTest, DamagedFilesAreRefused) {
  const std::string good = make_host_credential(scheduler_, "a:1", "n1", "k").value();
  for (const std::string& text : {std::string(), std::string("[]"), good.substr(0, good.size() / 2),
                                  absl::StrReplaceAll(good, {{R"("n1")", "1"}}),
                                  absl::StrReplaceAll(good, {{R"("n1")", R"("n\"1")"}}),
                                  absl::StrReplaceAll(good, {{"a:1", R"(a\nb)"}}),
                                  absl::StrReplaceAll(good, {{R"("key")", R"("lost")"}})})
    EXPECT_TRUE(absl::IsInvalidArgument(parse_host_credential(text).status())) << text;
  HostCredential wrong_key = credential();
  wrong_key.key = pki_new_key()->secret;
  EXPECT_THAT(certify_host_key(wrong_key, pki_new_key()->secret).status().ToString(),
              HasSubstr("damaged"));
}

}  // namespace
}  // namespace xce::net

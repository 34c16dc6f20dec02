#include "model/requeue/secrets.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace xce::requeue {
namespace {

using Texts = std::vector<std::string>;

TEST(Secrets, AreFoundByTheirNamesOrValues) {
  for (const char* const entry :
       {"AWS_SECRET_ACCESS_KEY=/a", "hf_token=a", "PGPASSWORD=a", "MYSQL_PWD=a", "DB_PW=a",
        "APIKEY=a", "DATABASE=postgres://ann:a@db/x", "https_proxy=http://ann:a@proxy",
        "OPTIONS=--password a", "URL=https://site/?token=a", "WANDB=3f9a0c7e51b2d4f68a13",
        "HUB=xx_aBcDeFgHiJkLmNoPqRsT", "PEM=-----BEGIN PRIVATE KEY-----"}) {
    EXPECT_TRUE(is_secret(entry)) << entry;
  }
  for (const char* const entry :
       {"SAMPLE=SRR1234567890123456", "PWD=/home/ann", "OLDPWD=/", "SSH_AUTH_SOCK=/tmp/agent",
        "TOKEN_FILE=token", "TOKENIZERS_PARALLELISM=false", "GIT_AUTHOR_NAME=Ann", "API_KEY=",
        "PATH=/spack/gcc-3f9a0c7e51b2d4f68a13/bin", "_ModuleTable001_=X01vZHVsZVRhYmxlXz17",
        "URL=https://site/ann@lab", "LEARNING_RATE=0.1", "AUTO_PIN=0", "USE_AUTH=False"}) {
    EXPECT_FALSE(is_secret(entry)) << entry;
  }
}

TEST(Secrets, ReturnWithTheSameValueOrAGivenOne) {
  const Texts kept = {"A=1", deleted_variables_entry({"KEY=k", "TOKEN=t", "VSCODE_TOKEN=v"})};
  EXPECT_EQ(restore_secrets(kept, {}, {"KEY=other"}).missing, (Texts{"KEY", "TOKEN"}));
  const RestoredEnvironment all =
      restore_secrets(kept, {"TOKEN=new"}, {"A=2", "B=2", "KEY=k", "VSCODE_TOKEN=w"});
  EXPECT_EQ(all.env, (Texts{"A=1", "KEY=k", "TOKEN=new", "VSCODE_TOKEN=w"}));
  EXPECT_TRUE(all.missing.empty());
}

}  // namespace
}  // namespace xce::requeue

#include "cli/commands/config/plan.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_join.h"
#include "model/configuration/generator_testutil.h"
#include "model/review/likely_mistakes.h"

namespace xce::cli {
namespace {

constexpr int64_t kNowMs = 1'893'456'000'000;  // 2030-01-01
constexpr char kDefaultQueue[] = "[queues.a]\ndefault = true\n";

// The differences and notes, or the error.
std::string plan_for(const Configuration& cluster, const std::string& file, bool prune = false) {
  const auto plan =
      plan_config_change({cluster, 1}, read_config_file("f", file).value(), prune, kNowMs);
  if (!plan.ok()) return std::string(plan.status().message());
  std::string text = differences_text(plan->differences);
  for (const std::string& note : plan->notes) text += note;
  return text;
}

Configuration cluster_with(const std::string& text) {
  return read_config_file("cluster", kDefaultQueue + text).value().configuration;
}

TEST(ConfigPlan, AnExportDiffersInNothingAndRecreatesEverything) {
  Configuration empty;
  empty.queues.emplace_back().name = "default";
  empty.queues[0].is_default = true;
  for (uint64_t seed = 0; seed < 50; ++seed) {
    const Configuration made = ConfigGenerator(seed).configuration();
    const std::string text = write_config_file(made).value();
    EXPECT_EQ(plan_for(made, text, /*prune=*/true), "") << seed;
    const auto plan = plan_config_change({empty, 7}, *read_config_file("f", text), true, kNowMs);
    ASSERT_TRUE(plan.ok()) << plan.status();
    EXPECT_EQ(write_config_file(plan->change.put).value(), text) << seed;
    EXPECT_EQ(plan->change.remove.queues.size(), 1);
    EXPECT_EQ(plan->change.base_digest, 7);
  }
}

TEST(ConfigPlan, ATableOfWeightsReplacesAllWeights) {
  const Configuration cluster = cluster_with("[host_weights]\n'big[1-2]' = 10\n");
  EXPECT_EQ(plan_for(cluster, "[host_weights]\nbig1 = 10\nbig2 = 10\n"), "");
  EXPECT_EQ(plan_for(cluster, kDefaultQueue), "");
  EXPECT_EQ(plan_for(cluster, "[host_weights]\nbig1 = 5\n"),
            " [host_weights]\n-\"big[1-2]\" = 10\n+big1 = 5\n");
  EXPECT_FALSE(read_config_file("f", "[host_weights]\nbig1 = 0\n").ok());
}

TEST(ConfigPlan, ChangesTheSchedulingSettingsOnlyIfTheFileHasTheirTable) {
  const Configuration cluster = cluster_with("[scheduling]\nfair_share_half_life = 'none'\n");
  EXPECT_EQ(cluster.scheduling->fair_share_half_life_s, 0U);
  EXPECT_EQ(plan_for(cluster, "[scheduling]\nfair_share_half_life = 0\n"), "");
  EXPECT_EQ(plan_for(cluster, kDefaultQueue, /*prune=*/true), "");
  EXPECT_EQ(plan_for(cluster, write_config_file(cluster).value()), "");
  EXPECT_EQ(plan_for(cluster, "[scheduling]\nbackfill = 'easy'\n"),
            " [scheduling]\n-fair_share_half_life = \"none\"\n+backfill = \"easy\"\n");
  EXPECT_FALSE(read_config_file("f", "[scheduling]\nbackfill = 'hard'\n").ok());
}

TEST(ConfigPlan, ChangesTheSlurmReleaseOnlyIfTheFileHasIt) {
  Configuration cluster = cluster_with("");
  EXPECT_EQ(plan_for(cluster, "slurm_release = '24.11'"), "+slurm_release = \"24.11\"\n");
  EXPECT_EQ(plan_for(cluster, "cluster_name = 'lab'"), "+cluster_name = \"lab\"\n");
  EXPECT_FALSE(read_config_file("f", "cluster_name = 'my lab'").ok());
  cluster.slurm_release = "24.11";
  const std::string exported = write_config_file(cluster).value();
  EXPECT_EQ(read_config_file("f", exported)->configuration.slurm_release, "24.11");
  EXPECT_EQ(plan_for(cluster, exported, /*prune=*/true), "");
  EXPECT_EQ(plan_for(cluster, kDefaultQueue, /*prune=*/true), "");
  EXPECT_FALSE(read_config_file("f", "slurm_release = 24.11").ok());
  EXPECT_FALSE(read_config_file("f", "slurm_release = '24.12'").ok());
}

TEST(ConfigPlan, RemovesRecordsOnlyWhenPruning) {
  const Configuration cluster = cluster_with("max_time = 60\n[qos.old]\npriority = 1\n");
  EXPECT_EQ(plan_for(cluster, ""), "");
  EXPECT_EQ(plan_for(cluster, "[queues.a]\n"), " [queues.a]\n-max_time = \"1m\"\n");
  EXPECT_EQ(plan_for(cluster, "[queues.a]\nmax_time = 60\n", true), "-[qos.old]\n-priority = 1\n");
  EXPECT_EQ(plan_for(cluster, "", true),
            "f: the cluster would have no default queue; give one queue default = true");
}

TEST(ConfigPlan, RemovesUnlistedUsersWithoutPruningOtherRecords) {
  const Configuration cluster = cluster_with(
      "[accounts.a.users.ann]\ndefault = true\n[accounts.a.users.bob]\ndefault = true\n"
      "[accounts.b.users.eve]\ndefault = true\n[accounts.a]\nshares = 2\n[qos.q]\n");
  const std::string file = "[accounts.a]\nshares = 2\nusers = ['ann']\n";
  EXPECT_EQ(plan_for(cluster, file),
            "1 user of the file's accounts is not listed but keeps access (account a user bob); "
            "use --prune-users to remove them");
  const auto plan = plan_config_change({cluster, 1}, *read_config_file("f", file), false, kNowMs,
                                       /*prune_users=*/true);
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_EQ(differences_text(plan->differences), "-[accounts.a.users.bob]\n-default = true\n");
}

TEST(ConfigPlan, NotesLikelyMistakes) {
  Host host;
  host.attrs.name = "g1";
  host.attrs.cpus = 8;
  host.attrs.gres.push_back({"gpu:a100", 4});
  const auto notes = [&host](const std::string& text) {
    const ConfigFile file = read_config_file("f", text).value();
    KnownSite site;
    site.hosts = {host};
    std::vector<std::string> lines;
    for (const LikelyMistake& mistake : likely_mistakes(file.configuration, site))
      lines.push_back(file.where(mistake.record, mistake.key) + ": " + mistake.text);
    return absl::StrJoin(lines, "\n");
  };
  EXPECT_EQ(notes("[queues.a]\nhosts = 'g[1-2]'\nallow_users = ['ann']\n"
                  "[accounts.a]\nguaranteed_gpus = 4\nguaranteed_cpus = 8\n"),
            "");
  EXPECT_EQ(notes("[queues.a]\nhosts = 'gpu[1-2]'\n"),
            "f:2: none of the hosts gpu[1-2] is in the cluster or in a pool");
  EXPECT_EQ(notes("[queues.a]\nhosts = 'g[1,2],gg3'\n"),
            "f:2: none of the hosts gg3 is in the cluster or in a pool");
  EXPECT_EQ(notes("[accounts.a]\nguaranteed_gpus = 80\n"),
            "f:2: account a is guaranteed 80 GPUs, but the cluster has 4");
  for (const char* list : {"[accounts.a]\nusers", "[queues.a]\nallow_users"}) {
    EXPECT_EQ(notes(list + std::string(" = ['ann, bob']\n")),
              "f:2: 'ann, bob' is one name; put each name in its own quotes");
  }
}

TEST(ConfigPlan, ComparesOnlyTheSettingsOfAPool) {
  const std::string pool = "[pools.p]\nprovider = 'ec2'\ncpus = 2\nmax = 3\n";
  Configuration cluster = cluster_with(pool + "settings = { b = '2', a = '1' }\nprice = 2\n");
  cluster.pools[0].status.hosts = 2;
  EXPECT_EQ(plan_for(cluster, pool + "price = 2\nsettings = { a = '1', b = '2' }\n"), "");
  EXPECT_EQ(plan_for(cluster, pool + "price = 2.0\nsettings.a = '1'\nsettings.b = '3'\n"),
            " [pools.p]\n-settings.b = \"2\"\n+settings.b = \"3\"\n");
  EXPECT_EQ(plan_for(cluster, kDefaultQueue, /*prune=*/true).find("-[pools.p]\n"), 0);
  EXPECT_EQ(plan_for(cluster, "[pools.p]\nprovider = 'ec2'\ncpus = 2\n"),
            "f:1: pool p needs the key max");
  EXPECT_EQ(plan_for(cluster, pool + "min = 4\n"),
            "f:1: pool p: the pool's minimum must be at most 3");
}

TEST(ConfigPlan, MovesDefaults) {
  const Configuration cluster = cluster_with("[accounts.x]\n[accounts.x.users.u]\ndefault=true\n");
  EXPECT_EQ(plan_for(cluster, "[queues.b]\ndefault = true\n"),
            "+[queues.b]\n+default = true\n [queues.a]\n-default = true\n");
  EXPECT_EQ(plan_for(cluster, "[queues.b]\ndefault = true\n[queues.c]\ndefault = true\n"),
            "f:4: queue b is already the default");
  const std::string other = "[queues.a]\n[accounts.y]\n[accounts.y.users.u]\n";
  EXPECT_EQ(plan_for(cluster, other), "+[accounts.y]\n+[accounts.y.users.u]\n");
  const std::string moved = "+[accounts.y]\n+[accounts.y.users.u]\n+default = true\n";
  EXPECT_EQ(plan_for(cluster, other + "default = true\n"),
            moved + " [accounts.x.users.u]\n-default = true\n");
  EXPECT_EQ(plan_for(cluster, other, true),
            moved + "-[accounts.x]\n-[accounts.x.users.u]\n-default = true\n");
}

TEST(ConfigPlan, NamesTheKeyThatNeedsAMissingRecord) {
  const Configuration cluster = cluster_with("limits_qos = 'q'\n[qos.q]\n");
  EXPECT_EQ(plan_for(cluster, "[queues.a]\nlimits_qos = 'q'\n", true),
            "f:2: queue a needs qos q, which is not in the file and would be removed");
  EXPECT_EQ(plan_for(cluster, "[accounts.x]\n\nparent = 'y'\n"),
            "f:3: account x needs account y, which is neither in the file nor in the cluster");
}

TEST(ConfigPlan, RulesNameOnlyWhatIsDefinedOrListedAsUndefined) {
  const Configuration cluster = cluster_with("[accounts.lab]\n");
  const std::string reservation = "[reservations.r]\nhosts = 'n1'\nend = 2031-01-01T00:00:00Z\n";
  for (const auto& [file, error] : std::vector<std::pair<std::string, std::string>>{
           {"[queues.a]\nallow_accounts = ['lab', 'x']\n", "f:2: allow_accounts names account x,"},
           {"[queues.a]\ndeny_accounts = ['x']\n", "f:2: deny_accounts names account x,"},
           {"[queues.a]\nallow_qos = ['x']\n", "f:2: allow_qos names qos x,"},
           {"[queues.a]\ndeny_qos = ['x']\n", "f:2: deny_qos names qos x,"},
           {"[accounts.lab.users.u]\nqueues = ['x']\n", "f:2: queues names queue x,"},
           {"[accounts.lab.users.u]\nqueue_limits = { x = {} }\n",
            "f:2: queue_limits names queue x,"},
           {reservation + "accounts = ['x']\n", "f:4: accounts names account x,"}}) {
    EXPECT_EQ(plan_for(cluster, file).substr(0, error.size()), error);
    const std::string listed = "[undefined]\naccounts = ['x']\nqos = ['x']\nqueues = ['x']\n";
    EXPECT_NE(plan_for(cluster, file + listed).find("\n+"), std::string::npos) << file;
  }
  const std::string rule = "allow_accounts = ['lab']\n";
  EXPECT_EQ(plan_for(cluster, "[queues.a]\n" + rule, /*prune=*/true).substr(0, 4), "f:2:");
  EXPECT_EQ(plan_for(cluster_with(rule), "[queues.a]\n" + rule), "") << "the cluster has this rule";
}

TEST(ConfigPlan, AChangeThatIsTooLargeIsRefused) {
  ConfigFile file;
  file.path = "f";
  ConfigChange change;
  change.put.qos.resize(1);
  change.put.qos[0].description.assign(3'000'000, 'x');
  EXPECT_TRUE(check_change_size(file, change).ok());
  change.remove = change.put;
  EXPECT_NE(
      check_change_size(file, change).message().find("5.8 MiB, but one apply is limited to 3"),
      absl::string_view::npos);
}

TEST(ConfigPlan, ReservationsStayRepeatable) {
  const std::string table = "[reservations.r]\nhosts = 'n1'\nusers = ['u']\n";
  const std::string future = table + "end = 2031-01-01T00:00:00Z\n";
  const std::string past = table + "end = 2029-06-01T00:00:00Z\n";
  const Configuration cluster = cluster_with(future + "start = 2029-01-01T00:00:00Z\n");
  EXPECT_EQ(plan_for(cluster, future), "");
  EXPECT_EQ(plan_for(cluster_with(""), past), "f:1: skipped reservation r, which has ended");
  EXPECT_EQ(plan_for(cluster, past),
            "f:4: this end is in the past; to remove reservation r, use --prune");
  EXPECT_EQ(plan_for(cluster, table), "f:1: reservation r needs the key end");
}

TEST(ConfigPlan, BuiltInLimitsAndLicensesInUseAreNoDifference) {
  Configuration cluster = cluster_with("[licenses.l]\ntotal = 5\nelsewhere = 2\n");
  cluster.limits.push_back({"", {10'000}, 0});
  EXPECT_EQ(plan_for(cluster, "[limits.each_user]\njobs = 10000\n[licenses.l]\ntotal = 5\n"), "");
  EXPECT_EQ(plan_for(cluster, "[limits.each_user]\njobs = 5\n"),
            "+[limits.each_user]\n+jobs = 5\n");
}

}  // namespace
}  // namespace xce::cli

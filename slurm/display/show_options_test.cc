#include <gtest/gtest.h>

#include <algorithm>
#include <sstream>
#include <string>

#include "slurm/commands.h"

namespace xce::slurm {
namespace {

// What the manual of Slurm 22.05 lists, with letters, but for help, usage and version.
struct Manual {
  Command (*command)();
  const char* options;
};
constexpr Manual kManuals[] = {
    {squeue,
     "A/account L/licenses M/clusters O/Format P/priority R/reservation S/sort a/all array-unique "
     "federation h/noheader hide i/iterate j/jobs json l/long local me n/name noconvert o/format "
     "p/partition q/qos r/array s/steps sibling start t/states u/user v/verbose w/nodelist yaml"},
    {sacct,
     "A/accounts B/batch-script C/constraints D/duplicates E/endtime F/flags I/ncpus "
     "K/timelimit-max L/allclusters M/clusters N/nodelist P/parsable2 R/reason S/starttime "
     "T/truncate W/wckeys X/allocations a/allusers b/brief c/completion delimiter e/helpformat "
     "env-vars f/file federation g/gid group i/nnodes j/jobs json k/timelimit-min l/long local "
     "n/noheader name noconvert o/format p/parsable q/qos r/partition s/state uid units "
     "use-local-uid u/user v/verbose whole-hetjob x/associations yaml"},
    {sinfo,
     "M/clusters N/Node O/Format R/list-reasons S/sort T/reservation a/all d/dead e/exact "
     "federation h/noheader hide i/iterate json l/long local n/nodes noconvert o/format "
     "p/partition r/responding s/summarize t/states v/verbose yaml"},
    {sstat,
     "P/parsable2 a/allsteps e/helpformat fields i/pidformat j/jobs n/noheader noconvert o/format "
     "p/parsable v/verbose"},
    {sprio,
     "M/clusters S/sort federation h/noheader j/jobs l/long local n/norm o/format p/partition "
     "sibling u/user v/verbose w/weights"},
    {sshare,
     "A/accounts M/clusters P/parsable2 U/Users a/all l/long m/partition n/noheader o/format "
     "p/parsable u/users v/verbose"},
    {sreport,
     "M/cluster P/parsable2 Q/quiet T/tres a/all_clusters federation local n/noheader p/parsable "
     "v/verbose"},
    {scontrol,
     "F/future M/clusters Q/quiet a/all d/details federation hide local o/oneliner sibling u/uid "
     "v/verbose"},
};

TEST(ShowOptions, EveryOptionOfTheManualsIsKnown) {
  for (const Manual& manual : kManuals) {
    const Command command = manual.command();
    std::istringstream words(manual.options);
    for (std::string word; words >> word;) {
      const bool letter = word.size() > 2 && word[1] == '/';
      const std::string name = letter ? word.substr(2) : word;
      const auto option = std::find_if(command.options.begin(), command.options.end(),
                                       [&](const Option& one) { return name == one.name; });
      ASSERT_NE(option, command.options.end()) << command.name << " --" << name;
      EXPECT_TRUE(!letter || option->letter == word[0]) << command.name << " --" << name;
      EXPECT_STRNE(option->note, "") << command.name << " --" << name;
    }
  }
}

// Slurm 22.05 and 24.11 have these in their getopt tables.
TEST(ShowOptions, NamesThatTheManualsOmitAreAccepted) {
  EXPECT_EQ(parse(sacct(), {"--fields=jobid"}).value().text("format"), "jobid");
  EXPECT_TRUE(parse(sacct(), {"--help-fields"}).value().has("helpformat"));
  EXPECT_EQ(parse(squeue(), {"--accounts=lab"}).value().text("account"), "lab");
  EXPECT_EQ(parse(squeue(), {"--acc=lab"}).value().text("account"), "lab");
  for (const char* const word : {"--nodes=n1", "--node=n1"})
    EXPECT_EQ(parse(squeue(), {word}).value().text("nodelist"), "n1");
  EXPECT_TRUE(parse(sdiag(), {"--clusters=xce"}).ok());
}

}  // namespace
}  // namespace xce::slurm

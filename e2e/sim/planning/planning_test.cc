#include <cstddef>
#include <cstdint>
#include <iostream>
#include <utility>
#include <vector>

#include "e2e/sim/planning/focused_sites.h"
#include "e2e/sim/planning/large_sites.h"
#include "e2e/sim/planning/site_run.h"
#include "e2e/sim/planning/site_text.h"
#include "gtest/gtest.h"

namespace xce::planning {
namespace {

SiteResult check_seeds(uint64_t first, uint64_t last) {
  SiteResult total;
  for (uint64_t seed = first; seed <= last; ++seed) {
    for (const Site& site : sites_of(seed)) {
      const SiteResult result = run_site(site);
      for (const Finding& finding : result.findings)
        ADD_FAILURE() << "./dev stress planning " << seed << " 1 --trace: " << finding.kind << ": "
                      << finding.details;
      total.count(result);
    }
  }
  std::cout << exemptions_text(total.exemptions);
  return total;
}

void check_large_sites(uint32_t hosts) {
  SiteResult total;
  for (const Site& site : large_sites_of(1, hosts)) {
    const SiteResult result = run_site(site);
    for (const Finding& finding : result.findings)
      ADD_FAILURE() << site.queues.front().name << ": " << finding.kind << ": " << finding.details;
    EXPECT_GE(result.starts, site.jobs.size());
    total.count(result);
  }
  EXPECT_GT(total.preemptions, hosts);
  std::cout << exemptions_text(total.exemptions);
}

TEST(Planning, SitesOf16HostsFollowTheManual) { check_large_sites(16); }

TEST(Planning, SitesOf100HostsFollowTheManual) { check_large_sites(100); }

TEST(Planning, TheFirstGeneratedSitesFollowTheManual) {
  EXPECT_GT(check_seeds(1, 16).starts, 250U);
}

// A sanitizer needs several seconds for each seed, so a case has only as many as fit into a shard.
void check_200_seeds(uint64_t first) {
  const SiteResult total = check_seeds(first, first + 199);
  EXPECT_GT(total.suggestions, 33U);
  EXPECT_GT(total.starts, 5000U);
  EXPECT_GT(total.preemptions, 100U);
  EXPECT_GT(total.estimates, 500U);
}

TEST(Planning, GeneratedSitesFrom1FollowTheManual) { check_200_seeds(1); }

TEST(Planning, GeneratedSitesFrom201FollowTheManual) { check_200_seeds(201); }

TEST(Planning, GeneratedSitesFrom401FollowTheManual) { check_200_seeds(401); }

// Rare combinations: a cycle of preemptions, victims in racks, a full queue, and the end of a
// reservation in an estimate, among others.
TEST(Planning, RareSitesFollowTheManual) {
  for (const uint64_t seed :
       {43043,   50524,   55507,   55726,   60406,   70242,   114832,  7002948, 7004057,
        7005007, 7008070, 7009370, 7012335, 7014485, 7015191, 7015318, 7015518, 7018404,
        8018027, 9118084, 9200630, 9205951, 9216019, 9310852, 9311649, 9316110, 9324717,
        9328371, 9355533, 9387062, 9387572, 9450691, 9465276, 9518854, 9520485})
    for (const Finding& finding : run_site(generate_site(seed)).findings)
      ADD_FAILURE() << seed << ": " << finding.kind << ": " << finding.details;
}

// Bookings of a booting host that could alternate, tasks that fit only on too many hosts, a host
// that joins or boots in an exclusive rack, and a reserved host that is too small to matter.
TEST(Planning, RareSitesOfEveryKindFollowTheManual) {
  for (const uint64_t seed : std::vector<uint64_t>{7321095, 7321413, 7331000, 32000144, 32001093,
                                                   32001373, 32001632, 20270101003480})
    for (const Site& site : sites_of(seed))
      for (const Finding& finding : run_site(site).findings)
        ADD_FAILURE() << seed << ": " << finding.kind << ": " << finding.details;
}

// Each is given by its seed and its place among that seed's sites.
void check_single_sites(const std::vector<std::pair<uint64_t, size_t>>& sites) {
  for (const auto& [seed, index] : sites) {
    for (const Finding& finding : run_site(sites_of(seed).at(index)).findings) {
      ADD_FAILURE() << seed << ": " << finding.kind << ": " << finding.details;
    }
  }
}

TEST(Planning, RareSingleSitesFollowTheManual) {
  check_single_sites({
      {86000005, 3},  // the tasks of an exclusive job share a host
      {86000024, 4},  // a sweep becomes outdated after a start was charged
      {86000046, 4},  // a job starts in time, and is preempted at once
      {86000234, 3},  // a job shares a host with an awaited reservation of others
      {86000378, 3},  // a job with parts waits for busy and for reserved hosts
      {86000425, 2},  // a mix of cards needs fewer victims
      {86000505, 3},  // an overdue job waits for a budget
      {86000632, 1},  // a pool stops the hosts of a promise
      {86000642, 3},  // a charge moves the account's other users
      {86000667, 2},  // a job preempts for a limit
  });
}

TEST(Planning, RareConservativePlansFollowTheManual) {
  for (const auto& [seed, index] : std::vector<std::pair<uint64_t, size_t>>{
           {86300020, 2},  // a total of GPUs fits between two places
           {86300023, 0},  // tasks fit long before a reservation ends
           {86300096, 4},  // an earlier place has the CPUs beside a reservation
           {86301192, 4},  // a job is overtaken in another queue than its own
           {86301674, 3},  // a job leaves a free host to an awaited reservation
       }) {
    Site site = sites_of(seed).at(index);
    site.order.backfill = SiteOrder::kConservative;
    for (const Finding& finding : run_site(site).findings) {
      ADD_FAILURE() << seed << ": " << finding.kind << ": " << finding.details;
    }
  }
}

TEST(Planning, VeryRareSingleSitesFollowTheManual) {
  check_single_sites({
      {86000262, 0},  // a start on a pool's host does not outdate the sweep
      {86000456, 4},  // maintenance outlasts the reservation that a job names
      {86000533, 3},  // a job's tasks need CPUs that are reserved for others
      {86000717, 3},  // a new search on a promise's hosts finds a later time
      {86000763, 3},  // a start changes which hosts look best for a promise
      {86001025, 2},  // the only free card is claimed by a promise
      {86001075, 4},  // a promise on a reserved host keeps its part of a limit
      {86001178, 3},  // the only host that a job's limits cover is reserved
      {86001216, 0},  // a charge puts a job with a promise behind others
      {86001220, 3},  // victims without a grace period leave during a sweep of an estimate
      {86001328, 4},  // a host that is booting does not count for the factor of size
      {86001344, 4},  // a reservation gets a host that its pool has not started
      {86001432, 0},  // another host of an exclusive rack is reserved
      {86001790, 3},  // a job could preempt one that the same sweep has started
      {86001841, 2},  // a limit covers none of the free cards
      {86001880, 0},  // a start leaves an overdue job waiting for its guarantee
      {86002006, 3},  // reserved CPUs keep an exclusive job off a host
      {86002012, 4},  // the first part takes the light host that the second one needs
      {86002033, 0},  // a part counts only with the hosts that have its features
      {86002146, 2},  // an earlier job of a conservative plan moves to other hosts
      {86002382, 3},  // a range of hosts takes all hosts of a pool
      {86002411, 1},  // a limit covers more hosts of a spread job if they are smaller
      {86002515, 4},  // the lightest host has a covered type of GPU beside another
      {86003281, 2},  // two preemptors share a limit on a type of GPU
      {86003689, 0},  // a job starts in the round that makes room for an earlier one
      {86003776, 4},  // a job is overtaken in only one of its queues
      {86003780, 0},  // a start fills the limit of the job with the promise
      {86004077, 3},  // a pool's plan has two jobs for one new host
      {86004174, 3},  // the first job cannot use a suitable host, because of its rack
      {86004185, 3},  // a charge lowers the sum of a job that may preempt
      {86004325, 0},  // a plan stops a host, and its pool backs off before the next start
      {86004401, 3},  // running jobs have reserved the budget of an overdue job
      {86004647, 4},  // another reservation covers a part of the one that a job names
      {86005275, 4},  // a preemptor's host fails
      {86005303, 2},  // a victim also frees another host for its preemptor
      {86005620, 3},  // a victim lets its preemptor use room that another job has claimed
      {86006577, 0},  // the first preemptible job starts before the turn of a higher queue
      {86010034, 0},  // an overdue job keeps a limit from a job within their guarantee
      {86010807, 0},  // a job whose victims are stopping also waits for its turn to backfill
      {86011020, 4},  // a booking could alternate between two busy hosts
      {86011293, 0},  // a paused sweep holds back the victims of a job with several queues
      {86020244, 4},  // an overdue job's tasks need CPUs that are reserved for others
      {86022524, 4},  // a preemptor starts elsewhere, after another job has preempted
      {86022709, 3},  // a host joins the exclusive rack in which room is being made
      {86022810, 1},  // a start leaves a spread job more hosts than its limits cover
      {86022828, 0},  // a booking is served before a turn that has no other effect
      {86021336, 4},  // only one way to deal out a total of GPUs meets a limit
      {86021608, 0},  // an estimate's minimum run time begins in a paused sweep
      {86030446, 3},  // a job is ahead in the line only until a preemptor of its account starts
      {86031322, 3},  // another window covers the rest of an exclusive rack
      {86032861, 2},  // a job is ahead in the line only until its victim has left
      {86033430, 0},  // a limit leaves a job only a host that is reserved for others
      {86011513, 2},  // a free card and one of a victim make a mix that the limit covers
      {10, 4},        // only a mix that leaves out some of the first cards meets the limits
      {86031861, 3},  // a host takes some tasks without the victim of a higher queue
      {86032351, 3},  // a promise needs both a victim and a license that is in use
      {86032159, 3},  // an exclusive rack would block an awaited reservation
      {86032447, 3},  // a job no longer needs the host that is booting for it
      {86030104, 4},  // a host becomes free while the others of a job boot
      {390, 3},       // a pool's plan has given a job's free host to a later one
      {86033777, 3},  // a job that became eligible late has a lower ID than one of its kind
      {86034206, 0},  // an overdue job is within its guarantee in only one of its queues
      {86031801, 3},  // a booking is served after the turn of a job that could preempt it
      {86033628, 3},  // a paused sweep repeats turns from before a preemption
      {86100626, 4},  // a promise leaves a job only other cards than the first
      {86100085, 3},  // a charge puts a job within a guarantee ahead of an overdue one
      {86100223, 0},  // after their charges, two accounts differ only by the decay of their usage
      {86101471, 2},  // a job waits for a limit that a stopping job frees, and a later one preempts
      {86101260, 3},  // a preemption frees room for later places of a conservative plan
      {86101330, 4},  // a total of GPUs gets other types from a victim than from a free host
      {86101308,
       0},  // a promise in a pool's plan has more new hosts than the job needs on an idle cluster
      {86102226, 0},  // an earlier job waits for the same hosts in another of its queues
      {86102459, 0},  // an earlier job without a time limit has a promise in an exclusive rack
      {86104310, 3},  // a job that has lost a host returns to the queue after an estimate
      {86104605, 3},  // an overdue job is behind another one only by a guarantee
      {86104885, 0},  // a promise in a pool's plan changes with the booking that it has caused
      {86110009, 0},  // a job keeps others from a pool only while it has no booking
      {86110050, 4},  // other jobs hold the cards that a limit refuses, on several hosts
      {86130396, 3},  // a later job's victim lets a repeated turn use free room
      {86022828, 4},  // a start changes the backlog of smallest_first in a paused sweep
      {86120102, 3},  // a limit refuses the first cards of a job with parts
      {86201152, 0},  // a fraction has free room, but on the card of a promise
      {86201431, 4},  // a job has both a booking and a promise on one host
      {86202274, 4},  // victims free another mix of cards on each host
      {86204302, 3},  // a job waits behind the distant promise of one without a time limit
      {86204449, 3},  // only a host that a pool could start spares a job a reservation
      {86204874, 4},  // equal hosts give other types of cards if a total is dealt out otherwise
      {86205107, 4},  // a preemptor's start takes an earlier job out of their guarantee
      {86206404, 4},  // an overdue job waits for the part of a limit that an earlier one keeps
      {86206678, 3},  // the loss of a host with jobs changes the price of a GPU
      {86209109, 3},  // a job within a guarantee has waited for the start of a later, overdue one
      {86209365, 0},  // a reservation ends during an estimate, and so does a right to preempt
      {86210112, 4},  // a start uses up a limit on the type of GPU that a promise needs
      {86210496, 0},  // the grace period of a start would change the backlog of its sweep
      {86212587, 0},  // the hosts that a pool is starting count for the price of a GPU
      {86212756, 3},  // without backfill, two tasks swap their bookings behind a waiting job
      {86225204, 3},  // a task gets a booking that is due with that of an earlier job
      {86225778, 2},  // an outdated sweep keeps the hosts of a conservative place
      {86226665, 3},  // a job uses the guarantee that it keeps in another of its queues
      {86230115, 4},  // a host is kept for a booking that does not fit yet, although it has room
      {86230421, 0},  // a start frees the jobs that stayed behind its QOS
      {86230787, 0},  // an earlier job waits for a limit that is kept for a later one
      {86231534, 1},  // a start uses up a limit on the GPUs that an exclusive promise blocks
      {86232018, 4},  // a booking would get other cards after a pause
      {86232405, 0},  // a start takes the guarantee of a job that has a booking
      {86233310, 3},  // a booting host takes over the part that has lost its host
      {86232989, 3},  // the host on which room was made fails just as the victim has left
      {86232966, 3},  // two overdue jobs keep a limit, one within a guarantee and one from it
      {86242554, 3},  // the only host fails while room is made on it, and returns later
      {86262128, 4},  // a job loses a host just as it reaches its time limit
      {86262789, 3},  // a limit covers an exclusive rack with only some of a pool's hosts
      {86263549, 3},  // the start of one booking uses up the guarantee of the next
      {86270264, 4},  // a job ends with its reservation, before the place of an earlier one
      {86270355, 0},  // a start turns an overdue job's wait for a budget into one for a limit
      {86271415, 4},  // a range of hosts needs no pool, but waits behind a job that does
      {86272076, 4},  // a job starts in one queue, and has had a place in another
      {86272949, 0},  // a fraction waits for its victim beside a free part of a claimed card
      {86273036,
       4},  // a job without a promised time cannot use the only free CPU, which is reserved
      {86280050, 4},  // a booking that is due first could take the limit of an earlier one
      {86282732, 0},  // a host becomes free that can replace a booked one which has not started
      {86283171, 4},  // a total of GPUs is within its guarantee, and starts on unequal hosts
      {86284428, 4},  // a pool plans after the charges of a paused sweep have changed the order
      {86287017, 3},  // a pool is kept for a job that also needs a reserved host
      {86287126, 0},  // a new scheduler reserves a whole grace period of a budget
      {86288147, 0},  // a start takes the guarantee of a job that waits for a passed one
      {86291431, 0},  // a limit on hosts would not cover the reserved host either
      {86291853, 3},  // a booking of a reserved host could alternate with none
      {86294275, 4},  // a job's limits would not cover a reserved host, which is also busy
      {86297687, 4},  // an earlier job gets its promise only once the first one has started
      {86299611, 2},  // a shorter job fills the limit of an overdue one that waits to backfill
      {86400466, 0},  // a job starts in its booked room, on which an earlier one has a place
      {86301955, 0},  // shorter jobs would take the limit of an overdue one that can backfill
      {86401307, 0},  // a job can have the booting host of one that has started elsewhere
      {86500769, 0},  // a fraction would fill the card on which a planned one is to stay
      {86500273, 3},  // a budget is charged for a boot between two starts of a sweep
      {86602023, 0},  // the only host that a job's limits cover is both reserved and busy
      {86603527, 4},  // an earlier job is booked on the hosts of a later one, and starts elsewhere
      {86700573, 3},  // reserved CPUs leave no room for a job, but for an equal one of their user
      {86700716, 3},  // a sweep starts the only preemptible job, and then pauses
      {86701271, 0},  // a job needs only one victim on another host, and that alone is protected
      {86705235, 4},  // tasks that were passed come first again while one of their hosts boots
      {86706485, 3},  // a limit on hosts covers a job with parts only beside a running job
      {86706787, 4},  // a job gets the booting host of a small one that has started elsewhere
      {86711026, 3},  // an exclusive rack has CPUs in a repeating reservation
      {86714734, 0},  // a job keeps its part of a limit while all of its hosts boot
      {86718697, 3},  // a victim returns to the queue after its reservation has ended
      {86721047, 0},  // a job waits for an exclusive rack of busy and of booting hosts
      {86723186, 0},  // a plan changes a booking during a paused sweep
      {86726874, 3},  // a repeating reservation leaves room for only some tasks of a job
      {86731407, 0},  // a possible preemptor has a lower sum than an older one of its kind
      {86732837, 0},  // starts leave a job with a place only the part of a limit that another keeps
      {86736075, 4},  // a reservation replaces a drained host with that of a preemptor's victim
      {86739349, 0},  // a booking for a later time would overlap the place of an earlier job
      {86741860, 4},  // a task that keeps its part of a limit starts in another of its queues
      {86745987, 4},  // a pool backs off, and the free CPUs are on more hosts than a limit allows
      {86747674, 3},  // a start uses up the guarantee of a job that may preempt only later
      {86750461, 3},  // a start moves a passed job ahead of the promise that has refused it
      {20270105006478, 3},  // and so one that waits for its turn to backfill
      {20270105008088, 0},  // a job passes one that keeps a limit, and its promise is made late
      {20270108003010, 3},  // the grace period of a victim would push a job into a reservation
      {86753209, 3},  // a queue fills during a paused sweep, whose first job waits for a kept limit
  });
}

}  // namespace
}  // namespace xce::planning

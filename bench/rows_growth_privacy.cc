// With private jobs: what it costs to list all that a user may see, before and after the state has
// been filled with another user's jobs.
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "bench/growth_site.h"
#include "bench/rows_growth.h"
#include "common/base/status_macros.h"

namespace xce::bench::growth {
namespace {

constexpr char kSmallUser[] = "ann", kLargeUser[] = "bob", kCoordinator[] = "carol";
constexpr char kOtherUser[] = "dan";
constexpr char kAccount[] = "lab", kSubAccount[] = "team", kOtherAccount[] = "others";

struct Reader {
  std::string id, description, user;
  int jobs = 0;  // that the user may see
  Cost with_few = {};
};

absl::Status set_up_site(Site& site) {
  ConfigChange change;
  std::vector<Association>& accounts = change.put.associations;
  for (const char* const name : {kAccount, kSubAccount, kOtherAccount})
    accounts.emplace_back().account = name;
  accounts[0].coordinators = {kCoordinator};
  accounts[1].parent = kAccount;
  AccessPolicy access;
  access.private_data = {"jobs"};
  change.put.access = std::move(access);
  return site.write(change).status();
}

absl::Status submit_jobs(Site& site, const char* user, const std::string& account, int count) {
  PolicyControl member;
  member.policy.association.account = account;
  member.policy.association.user = user;
  RETURN_IF_ERROR(site.write(member).status());
  const auto spec_of = [](int) { return sleep_job(1, kDayS); };
  RETURN_IF_ERROR(site.connect_as(
      user, [&](xcecli_ctx_t ctx) { return site.submit_many(count, spec_of, ctx); }));
  wait_idle(&site.cluster());
  return absl::OkStatus();
}

absl::Status list_all_pages(xcecli_ctx_t ctx, const Reader& reader) {
  JobFilter filter;
  size_t listed = 0;
  do {
    client::JobPage page;
    RETURN_IF_ERROR(status_of_call(client::jobs(ctx, filter, &page)));
    listed += page.jobs.size();
    filter.after_id = page.next_after_id;
  } while (filter.after_id != 0);
  if (listed == static_cast<size_t>(reader.jobs)) return absl::OkStatus();
  return absl::InternalError(
      absl::StrCat(reader.description, " sees ", listed, " jobs instead of ", reader.jobs));
}

absl::StatusOr<Cost> time_list(Site& site, const Reader& reader, int times) {
  Samples wall, primary_cpu;
  RETURN_IF_ERROR(site.connect_as(reader.user, [&](xcecli_ctx_t ctx) -> absl::Status {
    for (int left = times; left > 0; --left) {
      const double before_us = site.daemons_cpu_us();
      const auto begin = Clock::now();
      RETURN_IF_ERROR(list_all_pages(ctx, reader));
      wall.add(since_us(begin));
      primary_cpu.add(site.daemons_cpu_us() - before_us);
    }
    return absl::OkStatus();
  }));
  return Cost{wall.quantile(0.5), 0, primary_cpu.quantile(0.5)};
}

}  // namespace

absl::Status private_lists(Run* run) {
  const Settings& settings = run->settings;
  if (!settings.wants({"privacy"})) return absl::OkStatus();
  const int small = settings.pick(10, 100, 100), large = settings.pick(1100, 10'000, 10'000);
  const int few = small + large, many = settings.pick(5000, 1'000'000, 1'000'000);
  const int times = settings.pick(3, 21, 51);
  std::vector<Reader> readers = {{"privacy-small", "a user", kSmallUser, small},
                                 {"privacy-large", "a user", kLargeUser, large},
                                 {"privacy-coordinator", "a coordinator", kCoordinator, few}};
  ASSIGN_OR_RETURN(const auto site, Site::start(run, {}));
  RETURN_IF_ERROR(set_up_site(*site));

  RETURN_IF_ERROR(submit_jobs(*site, kSmallUser, kAccount, small));
  RETURN_IF_ERROR(submit_jobs(*site, kLargeUser, kSubAccount, large));
  for (Reader& reader : readers) {
    ASSIGN_OR_RETURN(reader.with_few, time_list(*site, reader, times));
  }

  note(absl::StrCat(many, " private jobs"));
  RETURN_IF_ERROR(submit_jobs(*site, kOtherUser, kOtherAccount, many - few));
  ASSIGN_OR_RETURN(const Cost all, time_list(*site, {"", "an administrator", "root", many}, 3));
  run->report.add({"privacy-administrator",
                   absl::StrCat("an administrator lists ", many, " jobs (p50)"), all.wall_us / 1000,
                   "ms", "controller's CPU " + ms(all.primary_cpu_us)});
  for (const Reader& reader : readers) {
    ASSIGN_OR_RETURN(const Cost cost, time_list(*site, reader, times));
    run->report.add(ratio_row(
        reader.id,
        absl::StrCat(reader.description, " lists ", reader.jobs, " of ", many, " jobs (p50)"),
        cost.wall_us, reader.with_few.wall_us,
        absl::StrCat(few, " jobs (controller's CPU ", ms(reader.with_few.primary_cpu_us), ")"),
        absl::StrFormat("controller's CPU %s; %.2g x the administrator's list",
                        ms(cost.primary_cpu_us), cost.wall_us / all.wall_us)));
  }
  return absl::OkStatus();
}

}  // namespace xce::bench::growth

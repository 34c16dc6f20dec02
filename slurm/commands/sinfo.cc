// sinfo: queues and their hosts.
#include <algorithm>
#include <cstdlib>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_replace.h"
#include "frontend/session/terminal.h"
#include "frontend/session/unstarted_hosts.h"
#include "common/base/status_macros.h"
#include "slurm/commands.h"
#include "slurm/display/completing.h"
#include "slurm/display/host_rows.h"
#include "slurm/display/print_json.h"
#include "slurm/display/print_listing.h"
#include "slurm/display/read_reservations.h"
#include "slurm/display/reservation_words.h"
#include "slurm/display/show.h"

namespace xce::slurm {
namespace {

constexpr char kCall[] = "slurm_load_partitions";

struct Question {
  std::vector<std::string> queues;
  std::vector<std::vector<std::string>> states;  // one of these; of each all; "~" negates
  std::optional<HostNames> hosts;
  bool by_host = false, exact = false, reasons = false;
  bool header = true, date = false, up = false, down = false;
  Spelling spelling = Spelling::kLetters;
  std::string format, sort;
};

// Words of states, as people ask for them, and as they are shown.
struct State {
  const char *asked, *shown;
};
constexpr State kStates[] = {
    {"alloc", "allocated"},
    {"allocated", "allocated"},
    {"blocked", "?"},
    {"idle", "idle"},
    {"mix", "mixed"},
    {"mixed", "mixed"},
    {"down", "down"},
    {"drain", "drain"},
    {"drained", "drained"},
    {"draining", "draining"},
    {"no_respond", "down*"},
    {"unk", "?"},
    {"unknown", "?"},
    {"cloud", "cloud"},
    {"comp", "completing"},
    {"completing", "completing"},
    {"fail", "?"},
    {"future", "?"},
    {"futr", "?"},
    {"maint", "+maintenance"},
    {"npc", "?"},
    {"perfctrs", "?"},
    {"planned", "+planned"},
    {"power_down", "power_down"},
    {"powering_down", "powering_down"},
    {"powered_down", "powered_down"},
    {"powering_up", "powering_up"},
    {"reboot_issued", "reboot_issued"},
    {"reboot_requested", "reboot_requested"},
    {"reboot", "reboot"},
    {"resv", "+reserved"},
    {"reserved", "+reserved"},
};

bool is_in(const Host& host, const std::string& state) {
  if (state == "cloud" || state.rfind("power", 0) == 0)
    return (full_host_state(host) + "+").find("+" + state + "+") != std::string::npos;
  if (state == "down*" && host.instance_of_pool->starting()) return true;
  if (state == "completing") return runs_epilog(host);
  if (state == "reboot_issued") return host.reboot->issued();
  if (state == "reboot_requested" || state == "reboot") return host.reboot->waiting();
  if (state == "drain" && host.state == HostState::kDrained) return true;
  // The word that is shown may be that of a flag, and hide the base state or another flag.
  const std::string full = full_host_state(host) + "+";
  const bool has_jobs = full.rfind("allocated+", 0) == 0 || full.rfind("mixed+", 0) == 0;
  if (state == "allocated") return has_jobs;
  if (full.find("+drain+") != std::string::npos &&
      (state == "drain" || state == (has_jobs || runs_epilog(host) ? "draining" : "drained")))
    return true;
  // "down" is also "down*"; "drain" both of its kinds.
  return host_state(host, false).rfind(state, 0) == 0 || full.rfind(state + "+", 0) == 0;
}

bool is_wanted(const Host& host, const Question& question, const Facts& facts) {
  const std::string state = host_state(host, false);
  const bool down = state.rfind("down", 0) == 0 || host.instance_of_pool->starting();
  if ((question.up && down) || (question.down && !down)) return false;
  const bool has_reason =
      host.is_changing_power() ? is_drained_while_off(host) : host.state != HostState::kUp;
  const bool overridden = !question.states.empty();  // by --states
  if (question.reasons && !has_reason && !overridden) return false;
  if (question.hosts.has_value() && !question.hosts->contains(host.attrs.name)) return false;
  const auto in_all = [&](const std::vector<std::string>& states) {
    return std::all_of(states.begin(), states.end(), [&](const std::string& one) {
      const bool negated = one[0] == '~';
      const std::string plain = one.substr(negated ? 1 : 0);
      return negated != (is_in(host, plain) ||
                         reserved_flags(host, facts).find(plain) != std::string::npos);
    });
  };
  const auto has_and = [](const std::vector<std::string>& states) { return states.size() > 1; };
  // One '&' makes the commas mean "and" too.
  if (std::any_of(question.states.begin(), question.states.end(), has_and))
    return std::all_of(question.states.begin(), question.states.end(), in_all);
  return question.states.empty() ||
         std::any_of(question.states.begin(), question.states.end(), in_all);
}

void read_look(const Given& given, Question* question) {
  const bool is_long = given.has("long");
  question->header = !given.has("noheader");
  question->date = question->header && (is_long || given.has("iterate"));
  question->by_host = given.has("Node");
  question->reasons = given.has("list-reasons");
  question->exact = given.has("exact");
  question->up = given.has("responding");
  question->down = given.has("dead");
  question->sort = given.text("sort");
  const char* const variable = std::getenv("SINFO_FORMAT");
  if (given.has("Format")) {
    question->format = given.text("Format");
    question->spelling = Spelling::kNames;
  } else if (given.has("format")) {
    question->format = given.text("format");
  } else if (question->reasons) {
    question->format = is_long ? "%20E %12U %19H %6t %N" : "%20E %9u %19H %N";
  } else if (question->by_host) {
    question->format =
        is_long ? "%#N %.6D %.#P %.11T %4c %.8z %.6m %.8d %.6w %.8f %20E" : "%#N %.6D %.#P %6t";
  } else if (given.has("summarize")) {
    question->format = "%#P %.5a %.10l %.16F %N";
  } else if (is_long) {
    question->format = "%#P %.5a %.10l %.10s %.4r %.8h %.10g %.6D %.11T %.11i %N";
  } else {
    question->format = variable != nullptr ? variable : "%#P %.5a %.10l %.6D %.6t %N";
  }
}

int read_question(const Given& given, Question* question) {
  read_look(given, question);
  // Either option overrides the other one's variable.
  if (given.has("all") && given.has("partition") && given.typed("all") == given.typed("partition"))
    return complain("Conflicting options: use either --all or --partition");
  if (!given.typed("all")) question->queues = cli::split_commas(given.text("partition"));
  for (std::string states : cli::split_commas(given.text("states"))) {
    std::replace(states.begin(), states.end(), '&', ',');
    question->states.emplace_back();
    for (const std::string& word : cli::split_commas(states)) {
      const std::string sign = word[0] == '~' ? "~" : "";
      const auto* const found = std::find_if(
          std::begin(kStates), std::end(kStates),
          [&](const State& one) { return same_name(one.asked, word.substr(sign.size())); });
      if (found == std::end(kStates)) return complain("Bad state string: \"" + word + "\"");
      question->states.back().push_back(sign + found->shown);
    }
  }
  if (!given.has("nodes")) return 0;
  auto hosts = HostNames::parse(given.text("nodes"));
  if (!hosts.ok()) return complain("Invalid node name " + given.text("nodes"));
  question->hosts = *std::move(hosts);
  return 0;
}

// Slurm's columns of names are at least nine wide.
std::string with_wide_names(const std::string& format) {
  return absl::StrReplaceAll(
      format, {{"%#P", "%#9P"}, {"%.#P", "%.#9P"}, {"%#N", "%#9N"}, {"%#n", "%#9n"}});
}

int show_reservations(cli::Session& session, const Question& question, Facts facts) {
  const auto all = read_reservations(session, facts.now_ms);
  if (!all.ok()) return complain("slurm_load_reservations", all.status());
  if (all->empty()) return cli::print("No reservations in the system\n"), 0;
  std::vector<ReservationRow> rows;
  for (const Reservation& one : *all) rows.push_back({&one, &facts});
  return print_rows(reservation_fields(), Spelling::kLetters,
                    with_wide_names("%#n  %.8s  %.19b  %.19e  %.11d  %N"), "", question.header,
                    &facts, &rows);
}

int show(cli::Session& session, const Given& given, const Question& question) {
  auto facts = read_facts(session);
  if (!facts.ok()) return complain(kCall, facts.status());
  if (given.has("reservation")) return show_reservations(session, question, *facts);
  auto queues = session.read<std::vector<Queue>>("cannot list queues", client::queues);
  if (!queues.ok()) return complain(kCall, queues.status());
  auto hosts = cli::read_possible_hosts(session);
  if (!hosts.ok()) return complain("slurm_load_node", hosts.status());
  if (const absl::Status read = read_reserved_hosts(session, *hosts, &*facts); !read.ok())
    return complain("slurm_load_node", read);
  const auto other_queue = [&](const Queue& queue) {
    return !question.queues.empty() && std::find(question.queues.begin(), question.queues.end(),
                                                 queue.name) == question.queues.end();
  };
  queues->erase(std::remove_if(queues->begin(), queues->end(), other_queue), queues->end());
  hosts->erase(std::remove_if(hosts->begin(), hosts->end(),
                              [&](const Host& host) { return !is_wanted(host, question, *facts); }),
               hosts->end());
  std::vector<HostRow> rows = rows_of(*queues, *hosts, *facts);
  if (std::vector<std::string> unknown; wants_json(given))
    return print_sinfo_json(
        session, given, rows,
        columns_of(host_fields(), question.spelling, question.format, &unknown));

  const Fields<HostRow> fields = host_fields();
  const std::string format = with_wide_names(question.format);
  std::string sort = question.sort;
  if (question.by_host) {
    const auto empty = [](const HostRow& row) { return row.hosts.empty(); };
    rows.erase(std::remove_if(rows.begin(), rows.end(), empty), rows.end());
    if (sort.empty()) sort = "N";
  } else {
    std::vector<std::string> unknown;  // print_listing reports them
    rows = joined(rows, columns_of(fields, question.spelling, format, &unknown), question.exact);
  }
  if (question.date) cli::print(date_line(facts->now_ms));
  return print_listing(fields, question.spelling, format, sort, question.header, &*facts, &rows);
}

int run(const Given& given) {
  if (given.has("helpFormat")) return cli::print(names_of(host_fields())), 0;
  if (given.has("helpformat")) return cli::print(letters_of(host_fields())), 0;
  Question question;
  if (const int code = read_question(given, &question); code != 0) return code;
  const auto session = connect();
  if (!session.ok()) return complain(kCall, session.status());
  return repeat(given, [&] { return show(**session, given, question); });
}

}  // namespace

Command sinfo() {
  constexpr Option::Value kNo = Option::kNo, kNeeded = Option::kNeeded;
  constexpr Effect kHonoured = Effect::kHonoured, kHarmless = Effect::kHarmless;
  Command command{
      "sinfo",
      {
          {"all", 'a', kNo, kHonoured, "ALL", "show all queues (the default)"},
          {"clusters", 'M', kNeeded, Effect::kHonoured, "",
           "fail unless this is the cluster's name"},
          {"dead", 'd', kNo, kHonoured, "", "only hosts that do not respond"},
          {"exact", 'e', kNo, kHonoured, "",
           "group hosts on one line only if their configurations are identical"},
          {"federation", 0, kNo, kHarmless, "FEDERATION", "XCE has only one cluster"},
          {"format", 'o', kNeeded, kHonoured, "", "columns to print, as % codes, e.g. '%P %D'"},
          {"Format", 'O', kNeeded, kHonoured, "",
           "columns to print, by name, e.g. nodelist:20,cpus"},
          {"helpFormat", 0, kNo, kHonoured, "", "list the column names that --Format accepts"},
          {"helpformat", 0, kNo, kHonoured, "", "list the letters that --format accepts"},
          {"helpstate", 0, kNo, Effect::kRefused, "", "see Slurm's manual for the states"},
          {"hide", 0, kNo, kHarmless, "", "XCE has no hidden queues"},
          {"iterate", 'i', kNeeded, kHonoured, "", "repeat at this interval, in seconds"},
          kJsonOption,
          {"list-reasons", 'R', kNo, kHonoured, "", "print why hosts are down or drained"},
          {"local", 0, kNo, kHarmless, "LOCAL", "XCE has only one cluster"},
          {"long", 'l', kNo, kHonoured, "", "print more columns"},
          {"noconvert", 0, kNo, kHarmless, "", "sizes are always printed in MiB"},
          {"Node", 'N', kNo, kHonoured, "", "print one line for each host in each queue"},
          {"nodes", 'n', kNeeded, kHonoured, "", "only these hosts, e.g. n[1-3]"},
          {"noheader", 'h', kNo, kHonoured, "", "omit the header"},
          {"partition", 'p', kNeeded, kHonoured, "PARTITION", "only these queues"},
          {"reservation", 'T', kNo, kHonoured, "", "list reservations instead of hosts"},
          {"responding", 'r', kNo, kHonoured, "", "only hosts that respond"},
          {"sort", 'S', kNeeded, kHonoured, "SORT",
           "columns to sort by, as --format letters, e.g. P,-t ('-' reverses the order)"},
          {"states", 't', kNeeded, kHonoured, "", "only hosts in these states, e.g. idle,mix"},
          {"summarize", 's', kNo, kHonoured, "", "print one line per queue"},
          {"verbose", 'v', kNo, kHonoured, "", "print the options in effect"},
          kYamlOption,
      },
      run};
  command.variables = "SINFO_";
  command.only_warns_of_words = true;
  return command;
}

}  // namespace xce::slurm

// xce codes: the table of reasons and errors. Needs no cluster.
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "model/codes/cli.h"
#include "model/codes/coded_status.h"
#include "model/text/words.h"
#include "xce/errnox.h"

namespace xce::cli {
namespace {

struct CodesOptions {
  std::string name;
};

Json json_of_code(const CodeRow& row) {
  Json arguments = Json::array();
  for (const std::string_view name : argument_names(row)) arguments.push_back(std::string(name));
  const auto if_error = [&row](const Json& value) { return row.status == 0 ? Json() : value; };
  return {{"reason_code", row.name},
          {"arguments", arguments},
          {"text", row.text},
          {"status", if_error(xce_errname(row.status))},
          {"retry_class", if_error(name_of(row.retry))},
          {"http_status", if_error(row.http_status)},
          {"exit_code", if_error(row.exit_code)}};
}

absl::StatusOr<int> run_codes(const Context& context, const CodesOptions& options) {
  absl::Span<const CodeRow> rows = code_rows();
  if (!options.name.empty()) {
    const CodeRow* const row = find_code(options.name);
    if (row == nullptr)
      return coded_status(absl::StatusCode::kNotFound,
                          code::kCodeNotFound(printable(options.name)));
    rows = absl::MakeConstSpan(row, 1);
  }
  if (context.json) {
    Json list = Json::array();
    for (const CodeRow& row : rows) list.push_back(json_of_code(row));
    print_json(Json{{"codes", list}});
    return kOk;
  }
  Table table({{"CODE"}, {"EXIT"}, {"RETRY"}, {"TEXT"}});
  for (const CodeRow& row : rows) {
    const auto if_error = [&row](const std::string& text) { return row.status == 0 ? "-" : text; };
    table.add_row({std::string(row.name), if_error(absl::StrCat(row.exit_code)),
                   if_error(name_of(row.retry)), printable(row.text)});
  }
  print(table.render(terminal_width(), use_colour()));
  return kOk;
}

}  // namespace

void register_codes(Registry* registry) {
  auto [command, options] =
      registry->add_with<CodesOptions>("codes", "list the codes of reasons and errors",
                                       "  xce codes\n  xce codes waiting_for_cpus", run_codes);
  command.app->add_option("CODE", options.name, "show only this code");
}

}  // namespace xce::cli

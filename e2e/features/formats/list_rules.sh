#!/bin/sh
# list_rules.sh RULES_H: prints the definition of all_rules(), which needed_rules.h declares.
set -eu
echo '#include "e2e/features/formats/needed_rules.h"'
echo 'std::vector<xce::formats::NamedRule> xce::formats::all_rules() { return {'
grep -oE 'k[A-Za-z0-9]+[{]k[A-Za-z0-9]*Version[0-9]*[}]' "$1" | sed -E 's/(.*)[{].*/{"\1", \&state::rule::\1},/'
echo '}; }'

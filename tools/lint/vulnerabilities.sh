#!/bin/bash
# vulnerabilities.sh PROGRAM [OPTION...]: fails if a Go program contains a function with a known
# vulnerability. The options are govulncheck's; -db URL replaces the database at vuln.go.dev.
set -euo pipefail
GOTOOLCHAIN=local GOFLAGS=-modcacherw exec "$XCE_GO" run golang.org/x/vuln/cmd/govulncheck@v1.11.0 \
  -mode=binary "${@:2}" "$1"

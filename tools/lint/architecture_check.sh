#!/bin/bash
# ARCHITECTURE.md is a short tour of the code: it names at most 40 files, and all of them exist.
set -euo pipefail
mapfile -t named < <(grep -oE $'`[a-z0-9_./-]+\\.[a-z]+`' ARCHITECTURE.md | tr -d '`' | sort -u)
code=0
for file in "${named[@]}"; do
  if [ ! -f "$file" ]; then
    echo "ARCHITECTURE.md: $file does not exist"
    code=1
  fi
done
if ((${#named[@]} > 40)); then
  echo "ARCHITECTURE.md names more than 40 files"
  code=1
fi
exit "$code"

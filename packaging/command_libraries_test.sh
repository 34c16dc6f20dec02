#!/bin/bash
# command_libraries_test.sh development|release: the commands load few libraries at their start.
# Each library delays every command by 0.1 to 1 ms.
set -euo pipefail
allowed='ld-linux.*|lib(c|m|ssl|crypto)'
[ "$1" = release ] || allowed+='|libstdc\+\+|libgcc_s'
export HOME=$TEST_TMPDIR XCE_SLURM_RELEASE=24.11
failed=0

loaded_by() { # COMMAND...: prints the libraries that it loads, also after its start
  LD_DEBUG=files "$@" 2>&1 >/dev/null | sed -n 's|.*calling init: .*/\(.*\)\.so.*|\1|p' | sort -u
}

# OpenSSL may need others, such as zlib.
openssl=$(ldd cli/xce | sed -n 's|.*libcrypto\.so.* => \(\S*\) .*|\1|p')
allowed+=$(ldd "$openssl" | sed -n 's/^\s*\(lib.*\)\.so\S* =>.*/|\1/p' | tr -d '\n')

for command in "cli/xce version" "slurm/xce-slurm sbatch --version"; do
  # shellcheck disable=SC2086  # the words of the command
  loaded=$(loaded_by $command)
  grep -qx libc <<<"$loaded" || { echo "LD_DEBUG lists no libraries for $command" && exit 1; }
  for library in $(grep -vxE "$allowed" <<<"$loaded" || true); do
    echo "$command loads $library; see //frontend:quick_start"
    failed=1
  done
done

# The system's OpenSSL is used, so that its updates and its policy apply.
loaded_by cli/xce pki init "$TEST_TMPDIR/pki" | grep -qx libcrypto ||
  { echo "xce pki does not load the system's OpenSSL" && failed=1; }
exit "$failed"

#!/bin/bash
# What tools/install.sh installs fits together: each unit starts a program that is there,
# and the examples of settings have only settings that the programs know.
set -euo pipefail
fail() { printf 'install_test: %s\n' "$*" >&2; exit 1; }
root=$TEST_TMPDIR/root prefix=/usr
tools/install.sh --built . --destdir "$root" "$prefix" 2>&1 | tee "$TEST_TMPDIR/said"
[ "$(grep -c 'development build' "$TEST_TMPDIR/said")" = "$(cli/xce --version | grep -c 'development build')" ] ||
  fail "install.sh must warn of a development build, and of no other"
units=$root$prefix/lib/systemd/system etc=$root$prefix/share/doc/xce/etc

for unit in controller scheduler worker jobs apiserver backup; do
  file=$units/xce-$unit.service
  program=$(sed -n 's/^ExecStart=\([^ ]*\).*/\1/p' "$file")
  [ -x "$root$program" ] || fail "$file starts $program, which is not installed"
  ! grep -q @PREFIX@ "$file" || fail "$file has @PREFIX@ left"
done
grep -qx 'KillMode=process' "$units/xce-worker.service" || fail "stopping the worker would stop the daemons of prologs"
grep -qx 'Delegate=yes' "$units/xce-jobs.service" || fail "the worker may make no control groups"

# With these settings each program still says its version; with one that it does not know it says so.
for daemon in xce_controller xce_scheduler xcecd; do
  "$root$prefix/sbin/$daemon" --config "$etc/xce.toml" --version > /dev/null || fail "$daemon refuses etc/xce.toml"
done
printf '[worker]\ncpu = 4\n' > "$TEST_TMPDIR/wrong.toml"
! "$root$prefix/sbin/xcecd" --config "$TEST_TMPDIR/wrong.toml" 2> "$TEST_TMPDIR/said" || fail "an unknown setting is taken"
grep -q "wrong.toml: line 2: \[worker\] has no setting 'cpu'" "$TEST_TMPDIR/said" || fail "$(cat "$TEST_TMPDIR/said")"

# Each provider runs from where the scheduler looks for it. Only Debian surely has /usr/bin/python3.
request='{"pool": "p", "key_prefix": "k", "settings": {"typo": ""}, "shape": {}, "deadline": 0, "instances": []}'
for provider in ec2 ipmi kubernetes scripts slurm; do
  answer=$(${XCE_TOOLCHAIN:+python3} "$root$prefix/sbin/../libexec/xce/providers/$provider" list <<< "$request")
  [[ $answer = *"unknown setting 'typo'"* ]] || fail "the provider $provider answers $answer"
done

[ -x "$root$prefix/share/doc/xce/examples/providers/local" ] || fail "the example provider is missing"

# Completions and manual pages know what --help tells.
grep -q '^\.SS xce queue add' "$root$prefix/share/man/man1/xce.1" || fail "the manual page lacks a command"
COMP_WORDS=(xce queue ad) COMP_CWORD=2
# shellcheck source=/dev/null
. "$root$prefix/share/bash-completion/completions/xce"
_xce
[ "${COMPREPLY[*]}" = add ] || fail "'xce queue ad' is completed to '${COMPREPLY[*]}'"

# Slurm's commands are installed apart, and each answers to its name.
tools/install.sh --built . --destdir "$TEST_TMPDIR/slurm" --slurm "$prefix"
commands=$TEST_TMPDIR/slurm$prefix/lib/xce/slurm
for name in sbatch srun squeue scancel sacct sinfo scontrol; do
  [ "$("$commands/$name" --version)" = 'slurm 24.11.5' ] || fail "$name does not work"
done
[[ $(PATH=$commands "$commands/srun" --help) == *'[pyxis]'* ]] || fail "srun does not find enroot"
[ ! -e "$root$prefix/bin/sbatch" ] || fail "sbatch hides a real one"

# The optional links in PREFIX/bin need no environment.
tools/install.sh --built . --destdir "$TEST_TMPDIR/slurm" --slurm-compat "$prefix"
[ "$(env -i "$TEST_TMPDIR/slurm$prefix/bin/sbatch" --version)" = 'slurm 24.11.5' ] || fail "the link to sbatch does not work"
[ -s "$TEST_TMPDIR/slurm$prefix/share/man/man1/sbatch.1" ] || fail "the link to sbatch has no manual page"
install -D /bin/true "$TEST_TMPDIR/real$prefix/bin/srun"
! tools/install.sh --built . --destdir "$TEST_TMPDIR/real" --slurm-compat "$prefix" || fail "a real srun was replaced"

# The licenses cover static libraries, Go modules and the dashboard, with their texts.
origin=Debian
[ -z "${XCE_TOOLCHAIN:-}" ] || origin=conda-forge
for part in 'libraft (cowsql): LGPL-3.0' 'GNU LESSER GENERAL PUBLIC LICENSE' 'Go module go.uber.org/zap' 'Uber Technologies' \
  'uplot 1.' 'Leon Sorokin' 'RocksDB: Apache-2.0' "libuv: MIT ($origin's" "yaml-cpp: MIT ($origin's"; do
  grep -qF "$part" "$root$prefix/share/doc/xce/third-party-licenses.txt" || fail "the licenses lack '$part'"
done
printf 'installed %s files\n' "$(find "$root" -type f | wc -l)"

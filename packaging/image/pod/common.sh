# shellcheck shell=bash
# Functions for the entry points of the chart's containers.

# The time for which a stopping worker waits for an answer from the controllers.
readonly ANSWER_S=45
# The time for stopped jobs to end and be reported. The chart's grace period allows for both.
readonly STOP_JOBS_S=30
readonly DNS_S=60      # twice the time for which CoreDNS usually caches an answer
readonly UNREACHABLE=5 # as an exit status of xce

say() { printf '%s: %s\n' "${0##*/}" "$*" >&2; }

# use_certificate ROLE NAME: gives a certificate of the pod's secret the paths at which
# 'xce pki serve' reads it. These are links, because Kubernetes replaces the files at a renewal.
use_certificate() {
  local stem=/etc/xce/secret/$1-$2
  # After a StatefulSet has grown, its secret follows a little later.
  [ -e "$stem.key" ] || say "waiting for $stem.key"
  until [ -e "$stem.key" ]; do sleep 1; done
  ln -sf "$stem.crt" "/etc/xce/pki/$1.crt"
  ln -sf "$stem.key" "/etc/xce/pki/$1.key"
  ln -sf /etc/xce/secret/ca.crt /etc/xce/pki/ca.crt
}

# seconds_until_expiry FILE: prints the time until the first certificate of a chain expires.
seconds_until_expiry() {
  local end_s
  end_s=$(openssl storeutl -noout -text -certs "$1" | sed -n 's/^ *Not After *: //p' |
    date -f - +%s | sort -n | sed -n 1p)
  echo $((end_s - EPOCHSECONDS))
}

# Creates the missing home directories of the chart's users.
make_homes() {
  local uid gid home
  while IFS=: read -r _ _ uid gid _ home _; do
    [ -e "$home" ] || install -d -m 700 -o "$uid" -g "$gid" "$home" || say "cannot create $home"
  done </var/lib/extrausers/passwd
}

# The same, also for users who are added later. Kubernetes updates their file in place.
keep_homes() {
  make_homes
  while sleep 10; do make_homes; done &
  disown
}

# shm_flags FLAG...: prints the flags with which xcecd runs clean_shm, one per line. There are none
# if the site may have its own prolog or epilog, or has its own /dev/shm, which other pods may share.
shm_flags() {
  local flag
  [ "${CLEAN_SHM:-}" = true ] || return 0
  for flag; do [[ ! $flag =~ ^--(prolog|epilog|config)(=|$) ]] || return 0; done
  printf '%s\n' {--prolog,--epilog}"=${0%/*}/clean_shm"
}

# GKE mounts NVIDIA's libraries where the linker does not look. Its cache, unlike LD_LIBRARY_PATH,
# also serves jobs, which have their submitters' variables.
register_gpu_libraries() {
  local folder=/usr/local/nvidia/lib64
  [ -d $folder ] || return 0
  { echo $folder >/etc/ld.so.conf.d/00-nvidia-driver.conf && ldconfig -X; } ||
    say "jobs may not find the libraries in $folder"
}

address_in() { getent -s "$1" ahostsv4 "$HOSTNAME" | awk 'NR == 1 { print $1 }'; }

# DNS gets a pod's address some seconds after it has started. Until then, the other hosts of a job
# could not reach this one by name.
await_own_name() {
  local until_s=$((SECONDS + DNS_S))
  until [ "$(address_in dns)" = "$(address_in files)" ]; do
    if ((SECONDS >= until_s)); then
      say "DNS lacks the address of $HOSTNAME, so jobs on several hosts may fail"
      return
    fi
    sleep 1
  done
}

# Fails after 'helm uninstall', which removes the controllers' names.
controllers_exist() {
  getent hosts "$(sed -n 's/^masters = "\([^:]*\):.*/\1/p' /etc/xce/xce.toml)" >/dev/null
}

# Sends a signal to the shepherds in this container. Fails if there are none.
signal_shepherds() { pkill "-$1" -x 'xce-job-[0-9]+'; }

# Succeeds if no job runs here, and the controllers will send no more and have all results. It
# waits out an outage, because unsent results end with the pod.
is_drained() {
  local host
  ! signal_shepherds 0 || return 1
  host=$(xce host show "$HOSTNAME" --json --deadline "$ANSWER_S") || {
    (($? != UNREACHABLE)) || ! controllers_exist
    return
  }
  jq -e '.state != "UP" and .running_jobs == 0' <<<"$host" >/dev/null
}

# wait_until_drained SECONDS: fails if that takes longer.
wait_until_drained() {
  local deadline=$((SECONDS + $1))
  until is_drained; do
    ((SECONDS < deadline)) || return 1
    sleep 1
  done
}

# Gives the jobs DRAIN_SECONDS to finish, and then stops them as the shutdown of a machine does.
finish_jobs() {
  local signal
  say "draining for at most ${DRAIN_SECONDS:=0} s"
  if wait_until_drained "$DRAIN_SECONDS"; then return; fi
  say "stopping the remaining jobs"
  # No shepherd acts before all have the signal, or a script could fail on its stopped step.
  for signal in STOP TERM CONT; do signal_shepherds $signal || true; done
  wait_until_drained $STOP_JOBS_S || say "some jobs have not been reported as ended"
}

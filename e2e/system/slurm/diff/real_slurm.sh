#!/bin/bash
# usage: real_slurm.sh [--rest] [MODE] COMMAND [ARGUMENT...]
#
# Runs a command in a cluster of Debian's Slurm 24.11 with the shape of "e2e/framework/site --gpu-hosts 2".
# With --rest, slurmrestd serves $SLURMRESTD_URL to holders of a `scontrol token`.
# With --suite, only n4 has GPUs, and the cluster records what Slurm's regression tests ask for.
# With --queries, it has the name, the job IDs and the GPUs of "site", and a license.
# With --hook PROGRAM, that program is the prolog and the epilog on every host of a job.
# With --timelines DIR, it also has the hosts in DIR/hosts, and runs DIR/prolog and DIR/epilog.
# With --no-daemons, only munged runs, and the command starts slurmctld itself.
# The cluster has its own network, mounts, host names and process IDs, and ends with the command.
# Needs root and the packages that fetch_slurm.sh unpacks.
set -euo pipefail

if [ "${1:-}" != --inside ]; then
  [ "$(id -u)" = 0 ] || {
    echo "real_slurm.sh: needs root" >&2
    exit 1
  }
  exec unshare --net --mount --uts --pid --fork --mount-proc --kill-child "$0" --inside "$@"
fi
shift
tokens=()
if [ "${1:-}" = --rest ]; then
  shift
  tokens=(AuthAltTypes=auth/jwt AuthAltParameters=jwt_key=/run/cluster/jwt.key)
fi
unpacked=${XDG_CACHE_HOME:-$HOME/.cache}/xce/slurm-24.11
hosts=(n1 n2 n3 n4)
settings=('AccountingStorageEnforce=limits,qos' MinJobAge=30)
daemons=true suite=false n3_gpus=Gres=gpu:2 gpu_hosts='n[3-4]' cluster=reference first_job=70001
if [ "${1:-}" = --suite ]; then
  shift
  settings=(JobAcctGatherType=jobacct_gather/linux JobAcctGatherFrequency=1 MinJobAge=3600
    AccountingStorageTRES=gres/gpu AccountingStoreFlags=job_comment AuthInfo=cred_expire=5)
  suite=true n3_gpus='' gpu_hosts=n4
elif [ "${1:-}" = --queries ]; then
  shift
  settings=('AccountingStorageEnforce=associations,limits,qos' MinJobAge=3600 Licenses=matlab:4
    JobAcctGatherType=jobacct_gather/linux JobAcctGatherFrequency=1 AccountingStorageTRES=gres/gpu
    AccountingStoreFlags=job_comment PriorityType=priority/multifactor)
  n3_gpus='' gpu_hosts=n4 cluster=xce first_job=1
elif [ "${1:-}" = --no-daemons ]; then
  shift
  daemons=false
elif [ "${1:-}" = --hook ]; then
  settings+=("Prolog=$2" "Epilog=$2" PrologFlags=Alloc)
  shift 2
elif [ "${1:-}" = --timelines ]; then
  # cred_expire is also how long a requeued job waits.
  settings=('AccountingStorageEnforce=limits,qos' MinJobAge=3600 AuthInfo=cred_expire=10
    JobAcctGatherType=jobacct_gather/linux "Prolog=$2/prolog" "Epilog=$2/epilog"
    BatchStartTimeout=600 PreemptType=preempt/partition_prio PreemptMode=REQUEUE
    PriorityType=priority/multifactor PriorityDecayHalfLife=0 PriorityUsageResetPeriod=NONE)
  while read -r host; do
    hosts+=("$host")
    settings+=("NodeName=$host NodeAddr=127.0.0.1 Port=$((17000 + ${#hosts[@]})) CPUs=2 RealMemory=4000")
  done <"$2/hosts"
  shift 2
fi

# All state is in a private file system, which disappears with the namespace.
mount -t tmpfs -o mode=755 tmpfs /run
dir=/run/cluster
mkdir -p "$dir"/{state,spool,db} /run/munge
if "$suite"; then
  # Slurm's tests also need this machine's expect and compiler.
  mount -t overlay -o "lowerdir=$unpacked/usr:/usr" overlay /usr
else
  # Every program and library is Debian 13's, and the caller's files keep their paths.
  mount --bind -o ro "$unpacked/usr" /usr
fi
PATH=/usr/sbin:/usr/bin
cp -a /etc "$dir/etc"
mkdir -p "$dir/etc/slurm"
mount --bind "$dir/etc" /etc
# Login shells must not run root's own profile, which expects the real /usr.
sed -i "/^root:/s,:/root:,:$dir:," /etc/passwd
trap 'echo "real_slurm.sh: line $LINENO failed" >&2; tail -n 20 "$dir"/*.log >&2' ERR
ulimit -Sc 0
umask 022
unset SLURM_CONF
hostname login
ip link set lo up
echo "127.0.0.1 localhost login ${hosts[*]:4}" >/etc/hosts
for i in 1 2 3 4; do
  ip address add "127.0.0.1$i/8" dev lo
  echo "127.0.0.1$i n$i" >>/etc/hosts
done

await() {
  local end=$((SECONDS + 90))
  until "$@" >/dev/null 2>&1; do
    if ((SECONDS > end)); then
      echo "real_slurm.sh: timed out waiting for: $*" >&2
      tail -n 20 "$dir"/*.log >&2
      exit 1
    fi
    sleep 0.3
  done
}

cat >/etc/slurm/slurm.conf <<CONF
ClusterName=$cluster
SlurmctldHost=login(127.0.0.1)
SlurmUser=root
StateSaveLocation=$dir/state
SlurmdSpoolDir=$dir/spool/%n
SlurmdPidFile=$dir/%n.pid
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
MailProg=/bin/true
AccountingStorageType=accounting_storage/slurmdbd
AccountingStorageHost=127.0.0.1
EnforcePartLimits=ALL
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU_Memory
SchedulerParameters=sched_interval=1,sched_min_interval=0,batch_sched_delay=0,bf_interval=1
SlurmdParameters=config_overrides
ReturnToService=2
KillWait=5
$(printf '%s\n' "${settings[@]}" "${tokens[@]}")
FirstJobId=$first_job
DefMemPerCPU=100
GresTypes=gpu
NodeName=DEFAULT CPUs=16 CoresPerSocket=16 RealMemory=64000 TmpDisk=100
NodeName=n[1-2] NodeAddr=127.0.0.[11-12] Port=[17001-17002] Feature=small
NodeName=n3 NodeAddr=127.0.0.13 Port=17003 Feature=small $n3_gpus
NodeName=n4 NodeAddr=127.0.0.14 Port=17004 Feature=big Gres=gpu:2
PartitionName=normal Nodes=n[1-4] Default=YES MaxTime=1-0 DefaultTime=60
PartitionName=short Nodes=n[1-2] MaxTime=10
CONF
mknod "$dir/gpu0" c 1 3
mknod "$dir/gpu1" c 1 5
echo "NodeName=$gpu_hosts Name=gpu File=$dir/gpu[0-1]" >/etc/slurm/gres.conf
echo CgroupPlugin=disabled >/etc/slurm/cgroup.conf
(umask 077 && cat >/etc/slurm/slurmdbd.conf) <<CONF
DbdHost=login
SlurmUser=root
StorageType=accounting_storage/mysql
StorageHost=127.0.0.1
StorageUser=root
$(printf '%s\n' "${tokens[@]}")
CONF

(umask 077 && head -c 256 /dev/urandom >"$dir/munge.key")
(umask 077 && head -c 32 /dev/urandom >"$dir/jwt.key")
munged --force --key-file="$dir/munge.key" --log-file="$dir/munge.log" --seed-file="$dir/munge.seed"
if ! "$daemons"; then
  trap - ERR
  "$@"
  exit
fi
mariadb-install-db --no-defaults --user=root --datadir="$dir/db" --skip-test-db \
  --tmpdir="$dir" --innodb-log-file-size=8M >"$dir/install.log" 2>&1
# The database has no passwords. Only this namespace can reach it.
mariadbd --no-defaults --user=root --datadir="$dir/db" --socket="$dir/db.socket" \
  --tmpdir="$dir" --skip-grant-tables --bind-address=127.0.0.1 --innodb-buffer-pool-size=32M \
  --innodb-log-file-size=8M --innodb-flush-log-at-trx-commit=0 >"$dir/db.log" 2>&1 &
await mariadb --no-defaults --socket="$dir/db.socket" -e 'create database slurm_acct_db'
slurmdbd -D >"$dir/slurmdbd.log" 2>&1 &
await sacctmgr show cluster
sacctmgr -i add cluster "$cluster" >/dev/null
sacctmgr -i add account lab >/dev/null
sacctmgr -i add user root account=lab >/dev/null
sacctmgr -i modify user root set defaultaccount=lab >/dev/null
slurmctld -D >"$dir/slurmctld.log" 2>&1 &
await squeue
for host in "${hosts[@]}"; do
  unshare --uts sh -c "hostname $host && exec slurmd -D" >"$dir/$host.log" 2>&1 &
done
all_idle() { [ "$(scontrol -o show nodes | grep -c 'State=IDLE ')" = ${#hosts[@]} ]; }
await all_idle
if ((${#tokens[@]})); then
  # slurmrestd refuses to run as root.
  SLURM_JWT=daemon SLURMRESTD_SECURITY=disable_unshare_sysv,disable_unshare_files \
    setpriv --reuid=daemon --regid=daemon --clear-groups \
    slurmrestd -a rest_auth/jwt 127.0.0.1:6820 >"$dir/slurmrestd.log" 2>&1 &
  await bash -c ': </dev/tcp/127.0.0.1/6820'
  export SLURMRESTD_URL=http://127.0.0.1:6820
fi
trap - ERR
"$@"

@0xd3a1f0c27b5e4916;
# The client protocol: what clients and daemons say to a controller. A client sends Requests; the controller answers each
# with one Reply of the same seq, and sends Pushes to those that have joined or subscribed. The write ops are
# also what the replicated log holds (see log.capnp), so fields are only ever added, never renumbered.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("xce::wire");

# On every field and value that came after release 0.2: the release that brought it, $since("0.3"). A write that uses one is
# refused until every controller knows it (docs/internals/storage.md).
annotation since @0xc2e5b3a1f4d60789 (field, enumerant) :Text;
# On the fields of a job that every user may read. All other fields of a job and of its parts are private: only the job's
# owner and administrators get them (libxce/wire/redaction.h).
annotation public @0xe41b7c09a35d82f6 (field) :Void;
# Which daemons must know a field of a job, queue, policy or reservation. An older worker or scheduler would ignore a value
# other than 0 or empty, so it gets no such job (libxce/model/daemon_release.h). The text names the field in messages. The
# build fails unless every such field that is newer than the oldest supported daemons has one of these three.
annotation worker @0xd94f6a1c3b8e2075 (field) :Text;
annotation scheduler @0xb17c52e9a40d6f83 (field) :Text;
annotation anyDaemon @0xf3a80d6b5c19e247 (field) :Void;

struct Request {
  seq @0 :UInt64;               # chosen by the client, unique on its connection
  clientIdHi @1 :UInt64;        # random 128-bit client id
  clientIdLo @2 :UInt64;
  opSeq @3 :UInt64;             # of a write, unique per client id; 0 for reads and fire-and-forget
  lowestUnanswered @4 :UInt64;  # every write of this client with a lower opSeq has been answered
  birth @5 :UInt64;             # an index that was applied before this was first sent
  deadlineMs @6 :UInt32;        # what the caller still gives, in milliseconds
  resent @7 :Bool;              # an earlier attempt of this write may have been applied
  staleOk @8 :Bool;             # a read that any controller may answer from what it has applied
  op @9 :Op;
  opHash @10 :UInt64;           # of a write whose op id its caller chose: of what it asks; 0: its client chose it
  onBehalf @11 :OnBehalf;       # only from an apiserver: the person who asks through it
  after @12 :Text;              # of a list of hosts, queues, reservations, users or limits: those behind this name
  originJob @13 :UInt64 $since("0.5");  # of a write from inside a job: that job; 0: from elsewhere
  originAttempt @14 :UInt32 $since("0.5");  # the attempt of that job; the write is refused once it has been replaced
  originClusterId @15 :UInt64 $since("0.5");  # the cluster of that job; 0: not known
}

# A person whom the apiserver has authenticated. The request is then theirs, with their rights and no more.
struct OnBehalf {
  user @0 :Text;
  uid @1 :UInt32;
  gid @2 :UInt32;
  administrator @3 :Bool;       # with the apiserver's own rights, under this name
}

enum Role { none @0; user @1; worker @2; scheduler @3; apiserver @4; controller @5; }

struct Op {
  union {
    nop @0 :Void;
    # reads
    hello @1 :Hello;
    jobList @2 :JobFilter;
    jobInfo @3 :UInt64;          # job id
    jobHist @4 :JobFilter;
    workerList @5 :Void;
    queueList @6 :Void;
    userList @7 :Void;
    resList @8 :Void;
    resVal @9 :Text;
    clusterConf @10 :Void;
    clusterStatus @11 :Void;
    jobLog @12 :JobLog;
    # writes
    join @13 :Join;
    jobSubmit @14 :JobSpec;
    jobCtrl @15 :JobCtrl;
    queueCtrl @16 :QueueCtrl;
    hostCtrl @17 :HostCtrl;
    updateResvals @18 :List(Gres);   # of the sender's host
    runTask @19 :RunTask;
    jobDispatch @20 :Dispatches;
    setPendReason @21 :PendReasons;
    schedAdmin @22 :Text;            # a command for the active scheduler, which answers
    memberCtrl @23 :MemberCtrl;
    # fire and forget
    notify @24 :Notify;
    heartbeat @25 :Void;
    wakeup @26 :Void;
    # connection
    subscribe @27 :Subscribe;
    unsubscribe @28 :Void;
    backup @29 :Void;
    # made by the primary itself, never by a client
    tick @30 :Void;                  # time passes: sessions expire, hosts go unreachable
    hostLost @31 :Text;              # a host whose worker has been silent for the grace time
    jobLogData @32 :LogChunk;        # a daemon's answer to a pushed LogQuery or SchedAdmin
    backupRead @33 :BackupRead;      # the next piece of what `backup` has begun; connection-bound, not a write
    estimates @34 :Estimates;        # fire and forget, of the active scheduler: when jobs may start
    reservationCtrl @35 :ReservationCtrl;  # a write
    reservationList @36 :Void;             # a read
    limitCtrl @37 :LimitCtrl;              # a write
    limitList @38 :Text;                   # a read: of this user; "": of the asking one; "*": of all
    policyCtrl @39 :PolicyCtrl $since("0.3");   # a write
    policyList @40 :Void $since("0.3");         # a read
    configChange @41 :ConfigChange $since("0.5");   # a write
    configRead @42 :Void $since("0.5");             # a read, in pages
    workload @43 :Void $since("0.5");               # a read, in pages
    ledger @44 :LedgerQuery $since("0.5");          # a read, in pages
    poolCtrl @45 :PoolCtrl $since("0.5");           # a write
    ledgerCtrl @46 :LedgerCorrection $since("0.6"); # a write; answers `affected`: 1, or 0 for a repetition
  }
}

struct Hello {
  role @0 :Role;
  name @1 :Text;        # host name of a worker, name of a daemon
  user @2 :Text;        # the person who asks
  uid @3 :UInt32;
  gid @4 :UInt32;
  version @5 :Text;
  pid @6 :UInt32;
  failedCheck @7 :Text $since("0.6");  # of a daemon: the first of its internal checks that failed
  load @8 :HostLoad $since("0.6");     # of a worker
}

struct JobFilter {
  ids @0 :List(UInt64);
  states @1 :UInt32;     # bit mask of 1 << JobState; 0 = all
  user @2 :Text;
  queue @3 :Text;
  host @4 :Text;         # allocated to this host
  name @5 :Text;
  arrayId @6 :UInt64;
  afterId @7 :UInt64;    # page: jobs with a higher id (lower, when descending)
  limit @8 :UInt32;      # rows a page; 0 = the server's choice; bounded by the server
  descending @9 :Bool;
  full @10 :Bool;        # with script, arguments and environment
  sinceMs @11 :Int64;    # ended at this time or later; 0: any time, and those that have not ended
  untilMs @12 :Int64;    # ended before this time; 0: any time, and those that have not ended
  steps @13 :Steps $since("0.3");
  stepsOf @14 :List(UInt64) $since("0.3");   # the steps of these jobs alone
  account @15 :Text $since("0.3");
  toNotify @16 :Bool $since("0.3");          # ended jobs whose mail or webhook is still to be sent
  nameContains @17 :Text $since("0.5");      # part of the name, in any case
  submittedSinceMs @18 :Int64 $since("0.5"); # submitted at this time or later; 0: any time
  submittedUntilMs @19 :Int64 $since("0.5"); # submitted before this time; 0: any time
}

enum Steps { all @0; none @1; only @2; }   # jobs and steps, jobs alone, steps alone

struct JobLog {
  id @0 :UInt64;
  stream @1 :Stream;
  offset @2 :UInt64;
  limit @3 :UInt32;
  waitMs @4 :UInt32;     # with nothing at offset: answer when there is, or the job has ended, at most so much later
}
enum Stream {
  stdout @0;
  stderr @1;
  usage @2 $since("0.3");      # what the job uses now, as one line: cpu_ms, memory_kb, peak_memory_kb, processes
  samples @3 $since("0.3");    # what it has used over time, a line each: time_ms, cpu_ms, memory_kb, gpu_percent (-1: not known)
}
struct LogChunk { queryId @0 :UInt64; status @1 :Int32; data @2 :Data; offset @3 :UInt64; eof @4 :Bool; message @5 :Text; messageCode @6 :Code $since("0.5"); }

struct DeviceId { uuid @0 :Text $public; pciAddress @1 :Text $public; }

struct Gres {
  name @0 :Text $public;      # "gpu", or with a type "gpu:h100"; who asks for "gpu" gets any type
  count @1 :UInt32 $public;
  indices @2 :List(UInt32) $public;  # of what a job holds on a host: which ones, by the host's numbers; empty: not told apart.
                              # Of a host: the numbers of its devices; empty: 0 to count - 1
  fractionPpm @3 :UInt32 $since("0.5") $public $scheduler("fractions of a GPU");  # with a count of 1: only this many millionths of the device; 0: all of it
  devices @4 :List(DeviceId) $since("0.5") $public $anyDaemon;  # of what a job holds: the identities of `indices`; empty: unknown
}

struct Join {
  role @0 :Role;
  host @1 :HostAttrs;       # of a worker
  instance @2 :UInt64;      # random per start of the daemon
  unknown @3 :List(UInt64); # reserved
  leaseMs @4 :UInt32;       # of a worker, set by the primary: the lease that hello gives from now on
  shortLeases @5 :Bool $since("0.4");           # the worker enforces AttemptLog.leaseMs
  shortLeaseMs @6 :UInt32 $since("0.4");        # set by the primary: see Host
  drainAfter @7 :UInt32 $since("0.4");          # set by the primary: see Host
  failedReboot @8 :UInt64 $since("0.5");        # the HostReboot.order for which the reboot program failed; 0: none
  rebootError @9 :Text $since("0.5");           # how it failed
  instanceKey @10 :Text $since("0.5");          # set by the primary: the Instance.key in the worker's certificate; empty: none
  hostKey @11 :Text $since("0.5");              # set by the primary: see Instance
  clusterId @12 :UInt64 $since("0.6");          # any other cluster refuses the join; 0: any. Not in the log
  seenIndex @13 :UInt64 $since("0.6");          # with clusterId: so does that cluster if its log is shorter
}

struct HostAttrs {
  name @0 :Text;
  cpus @1 :UInt32;
  memoryMb @2 :UInt64;
  gres @3 :List(Gres);
  version @4 :Text;
  address @5 :Text;
  bootId @6 :Text;
  workerId @7 :UInt64;       # of the worker's data directory; a host's name belongs to one. 0: it has none
  fault @8 :Text;            # why this host can start no jobs now, by its worker's own word; empty: it can
  features @9 :List(Text) $since("0.3");   # that jobs can ask for
  sockets @10 :UInt32 $since("0.3");       # of the machine; 0: not known
  cores @11 :UInt32 $since("0.3");         # of a socket
  threads @12 :UInt32 $since("0.3");       # of a core
  enforces @13 :Enforcement $since("0.4");
  tmpMb @14 :UInt32 $since("0.4");  # size of /tmp in MiB; 0: unknown
  dataDirId @15 :UInt64 $since("0.5");  # changes when the worker's data directory is lost; 0: unknown
  hasProlog @16 :Bool $since("0.5");
  hasEpilog @17 :Bool $since("0.5");    # its worker answers AttemptLog.completingMs with epilogEnded
  canReboot @18 :Bool $since("0.5");    # its worker has a reboot program
  hardware @19 :Hardware $since("0.5");
  ownLocation @20 :Text $since("0.5");  # from the worker's settings; empty: none
}

struct GpuDevice {           # a card, or a MIG instance or partition of one
  number @0 :UInt32;         # as in Gres.indices
  resource @1 :Text;         # the name under which it is offered, such as "gpu:h100"; empty: it is not
  uuid @2 :Text;
  pciAddress @3 :Text;
  model @4 :Text;
  memoryMb @5 :UInt64;       # 0: unknown
  numaNode @6 :Int32 = -1;   # -1: unknown
  peers @7 :List(UInt32);    # the numbers of the host's GPUs that it reaches over NVLink or XGMI
  fault @8 :Text;            # the evidence that it has failed, which stops its jobs; empty: none
  warning @9 :Text $since("0.6");  # the evidence for which it gets no new jobs, while its jobs continue
}
struct NetworkCard {
  name @0 :Text;             # "mlx5_0", "eth0"
  kind @1 :Text;             # infiniband or ethernet
  pciAddress @2 :Text;
  numaNode @3 :Int32 = -1;
}
struct Hardware {
  architecture @0 :Text;     # as uname -m prints it
  gpus @1 :List(GpuDevice);
  networkCards @2 :List(NetworkCard);
  nvlinkDomain @3 :Text;     # equal on hosts whose GPUs are connected by NVLink; empty: none
  imexChannels @4 :UInt32;   # the driver's number of IMEX channels; 0: none
}

struct Enforcement {         # how a host enforces each limit on its jobs; "": not reported
  memory @0 :Text;           # cgroup, polling or off
  processes @1 :Text;        # cgroup, polling or off
  cpus @2 :Text;             # cpuset, quota+affinity, quota, affinity or off
  gpus @3 :Text;             # cgroup or environment
  tmp @4 :Text;              # private or shared
}

struct JobSpec {
  name @0 :Text $public;
  user @1 :Text $public;
  uid @2 :UInt32 $public;
  gid @3 :UInt32 $public;
  queue @4 :Text $public;
  script @5 :Data;            # a script with a #! line; empty when args alone is the command
  args @6 :List(Text);        # arguments of the script, or the command and its arguments
  env @7 :List(Text);         # KEY=VALUE
  workDir @8 :Text $public;
  stdoutPath @9 :Text $public;  # patterns: %j job id, %A array id, %a array index, %x name, %u user
  stderrPath @10 :Text $public;  # empty: as stdout
  cpus @11 :UInt32 $public;   # of each task; a job that names no tasks has one a host
  memoryMb @12 :UInt64 $public;  # a host
  gres @13 :List(Gres) $public;  # a host
  nodes @14 :UInt32 $public;  # hosts; 0 counts as 1
  exclusive @15 :Bool $public;
  timeLimitS @16 :UInt32 $public;  # 0: the queue's default
  warnSignal @17 :UInt32 $public;  # sent warnBeforeS before the limit; 0: none
  warnBeforeS @18 :UInt32 $public;
  priority @19 :Int32 $public;
  hold @20 :Bool $public;
  requeue @21 :Bool $public;  # may be started again when its host is lost
  submitKey @22 :Text;        # two submissions of one key are one job
  array @23 :List(UInt32);    # indices; empty: no array
  arrayLimit @24 :UInt32 $public;  # tasks that may run at once; 0: any
  dependencies @25 :List(Dependency) $public;
  stdinPath @26 :Text $public;
  comment @27 :Text $public;
  bodyHash @28 :UInt64;       # of everything but submitKey, to tell a replay from another submission of that key
  step @29 :Step $public;     # absent: a job that the scheduler starts
  umask @30 :UInt16 $public;  # of the job's processes, as umask(2) takes it, plus 01000; 0: 022
  account @31 :Text $public;  # that the job is charged to
  options @32 :JobOptions $since("0.3") $public;
  recovery @33 :Recovery $since("0.4") $public;
}

# How a job is stopped and restarted: docs/internals/attempts.md.
struct Recovery {
  expedite @0 :Bool $public;  # restart ahead of the queue, under a short lease; implies requeue
  noKill @1 :Bool $public;    # keep running when a host other than the first is lost
  retries @2 :UInt32 $public;  # restarts after a failure
  retryOn @3 :List(UInt32) $public;  # exit codes that are retried; empty: all
  retryDelayS @4 :UInt32 $public;  # before the first retry; doubles with each retry
  retryMemoryPercent @5 :UInt32 $public;  # memory added for the retry after an out-of-memory kill
  graceS @6 :UInt32 $public $worker("grace periods");  # from SIGTERM to SIGKILL; 0: the queue's, or 5
  progressTimeoutS @7 :UInt32 $public;  # restart after this time without a checkpoint or progress report; 0: never
  retryMemoryLimitMb @8 :UInt64 $since("0.5") $public $anyDaemon;  # set by the primary: the most memory per host that the submit filter accepted; 0: any
}

# The parallel task that failed first in an attempt.
struct TaskFailure {
  host @0 :Text $public;
  rank @1 :UInt32 $public;
  step @2 :UInt32 $public;    # number of its step within the job
  exitCode @3 :Int32 $public;  # 128 + signal if a signal killed it
  exitSignal @4 :UInt32 $public;
}
# The sizes of the output files when an attempt started. Absent: the attempt truncated them, or its worker is older than 0.5.
struct OutputStart {
  known @0 :Bool $public;
  stdoutBytes @1 :UInt64 $public;
  stderrBytes @2 :UInt64 $public;
}
# Hosts on which earlier attempts failed. A retry does not start on them before untilMs.
struct AvoidedHosts { hosts @0 :Text $public; untilMs @1 :Int64 $public; }

# The first host and the output files of the last attempt that started before the job returned to the queue.
struct EarlierOutput { host @0 :Text $public; stdoutFile @1 :Text $public; stderrFile @2 :Text $public; }

# What a text stands for, as defined in libxce/codes. Earlier releases send only the text.
struct Code { name @0 :Text $public; arguments @1 :List(Text) $public; }

# How busy the GPUs of an attempt were, summed over all its hosts. In a Report: those of one host, in one interval.
struct GpuUsage {
  startMs @0 :Int64 $public;  # the beginning of the first interval
  intervalS @1 :UInt32 $public;  # doubles when the lists would become too long
  busyMs @2 :List(UInt64) $public;  # per interval: the GPUs' time multiplied by their utilization
  measuredMs @3 :List(UInt64) $public;  # per interval: the GPUs' time for which the utilization is known
  peakMemoryMb @4 :UInt64 $public;  # of any one GPU
  lastBusyMs @5 :Int64 $public;  # when any GPU was last seen working; 0: never
  warnedMs @6 :Int64 $public;  # when the job was warned about idle GPUs; 0: it has no such warning
  idleS @7 :UInt32 $public;  # for how long the GPUs have been measured as idle
}

# One run of a job.
struct Attempt {
  number @0 :UInt32 $public;
  hosts @1 :Text $public;     # "n[1-3,7]"; ends with "..." if it was cut
  hostCount @2 :UInt32 $public;
  cpus @3 :UInt32 $public;    # on all hosts
  gpus @4 :UInt32 $public;
  memoryMb @5 :UInt64 $public;
  startMs @6 :Int64 $public;  # 0: it never started
  endMs @7 :Int64 $public;
  state @8 :JobState $public;
  why @9 :Why $public;
  stop @10 :StopCause $public;
  reason @11 :Text $public;
  lostHost @12 :Text $public;
  exitCode @13 :Int32 $public;
  exitSignal @14 :UInt32 $public;
  steps @15 :UInt32 $public;
  usage @16 :Usage $public;   # of the script and all steps
  checkpointMs @17 :Int64 $public;  # its last checkpoint; 0: none
  firstFailure @18 :TaskFailure $since("0.5") $public;
  outputStart @19 :OutputStart $since("0.5") $public;
  reasonCode @20 :Code $since("0.5") $public;
  suspendedMs @21 :UInt64 $since("0.5") $public;  # see AttemptLog
  placedMs @22 :Int64 $since("0.5") $public;  # when it was given its hosts; 0: not known
  devices @23 :List(DeviceId) $since("0.5") $public;  # its GPUs, in the order of its hosts; shorter than `gpus` if it was cut
  gpuUsage @24 :GpuUsage $since("0.5") $public;
}
enum StopCause { none @0; cancelled @1; preempted @2; requeued @3; hostLost @4; hung @5; timeLimit @6; }

# A job's earlier attempts, and the details of its current one. A step has only checkpoint, leaseMs, stop and lostHost.
struct AttemptLog {
  earlier @0 :List(Attempt) $public;  # the most recent ones, oldest first
  firstStartMs @1 :Int64 $public;  # of all earlier attempts, including those no longer listed
  usefulMs @2 :UInt64 $public;  # their run time up to their last checkpoints
  earlierCpuMs @3 :UInt64 $public;  # their CPU time
  retried @4 :UInt32 $public;  # retries used
  checkpoint @5 :Text;
  checkpointAttempt @6 :UInt32 $public;
  checkpointMs @7 :Int64 $public;
  keptHosts @8 :Text $public;  # of a waiting expedited job: the healthy hosts of its last attempt
  # The current attempt:
  progressMs @9 :Int64 $public;  # its last checkpoint or progress report
  leaseMs @10 :UInt32 $public;  # its short lease; 0: none
  stop @11 :StopCause $public;  # why the controllers stop it
  lostHost @12 :Text $public;  # the first host that it lost
  unfenced @13 :Bool $public;  # processes may remain on an unreachable host
  outcome @14 :JobState $public;  # of the script, while the job waits for its other hosts; pending: the script has not ended
  outcomeWhy @15 :Why $public;
  outcomeReason @16 :Text $public;
  outcomeMs @17 :Int64 $public;
  unconfirmed @18 :Bool $public;  # the script failed, and not all hosts have sent a heartbeat since
  usageHasSteps @19 :Bool $public;  # Job.usage includes steps; before 0.4 it had only the script's
  scriptUsage @20 :Usage $public;  # of the script alone, once it has ended; only with usageHasSteps
  firstFailure @21 :TaskFailure $since("0.5") $public;
  outputStart @22 :OutputStart $since("0.5") $public;
  avoided @23 :AvoidedHosts $since("0.5") $public;  # of a job that waits for a retry
  expeditedMs @24 :UInt64 $since("0.5") $public;  # how long it has held hosts since it last waited for its turn in the queue
  predecessor @25 :UInt64 $since("0.5") $public;  # the job whose unfenced run it waits or waited for; 0: none
  outcomeReasonCode @26 :Code $since("0.5") $public;
  suspendedMs @27 :UInt64 $since("0.5") $public;  # the length of the attempt's finished pauses, which its time limit and its bill omit
  pausedAtMs @28 :Int64 $since("0.5") $public;  # when an administrator suspended it; 0: it is not paused
  resumedAtMs @29 :Int64 $since("0.5") $public;  # when an administrator's suspension was last lifted
  lentAtMs @30 :Int64 $since("0.5") $public;  # when it last began to lend CPUs
  lentCpus @31 :List(UInt32) $since("0.5") $public;  # per allocation, the CPUs that other jobs may use; empty: none
  behindJob @32 :UInt64 $since("0.5") $public;  # it waits as if it had been submitted just after this job; 0: by its own ID
  adminTimeLimit @33 :Bool $since("0.5") $public;  # an administrator chose its time limit, so its queue's maximum does not delay it
  completingMs @34 :Int64 $since("0.5") $public;  # since when it only waits for epilogs; 0: it does not
  gpuUsage @35 :GpuUsage $since("0.5") $public;
  earlierOutput @36 :EarlierOutput $since("0.6") $public;
  restoredMs @37 :Int64 $since("0.6") $public;  # when the attempt was restored from a backup; 0: it was not
  restoredSignals @38 :UInt16 $since("0.6") $public;  # Job.signals in that backup
}

# What few jobs ask for.
struct JobOptions {
  tasks @0 :UInt32 $public;   # processes that start together, over all hosts; 0: one a host
  tasksPerHost @1 :UInt32 $public;  # most on one host; 0: any
  maxNodes @2 :UInt32 $public;  # most hosts; 0: of a job without tasks `nodes`, else any
  memoryPerCpuMb @3 :UInt32 $public;  # MiB, instead of memoryMb; 0: see there
  allMemory @4 :Bool $public;  # of each host, instead of memoryMb
  taskGres @5 :List(Gres) $public;  # of each task, beside `gres`, which is of each host
  features @6 :Text $public;  # of its hosts: "intel&(ib|opa)"; "[rack1|rack2]": of all of them the same one
  wantedHosts @7 :Text $public;  # "n[1-3,7]": these must be among its hosts
  refusedHosts @8 :Text $public;  # these must not
  licenses @9 :List(Gres) $public;  # of the whole cluster
  qos @10 :Text $public;
  reservation @11 :Text $public;  # starts only in what this one keeps
  beginMs @12 :Int64 $public;  # not before this time, since the epoch; 0: at once
  spread @13 :Bool $public;   # over many hosts instead of few
  launch @14 :Launch $public;
  warnTo @15 :SignalTo $public;  # who gets warnSignal
  append @16 :Bool $public;   # to its output files, which are emptied else
  anyDependency @17 :Bool $public;  # one of its dependencies is enough
  deadDependency @18 :DeadDependency $public;
  neverAgain @19 :Bool $public;  # nobody can requeue it
  mustFit @20 :Bool $public;  # refuse it if no hosts of the cluster could ever run it
  slurm @21 :Bool $public;    # its processes find SLURM_... variables, too
  command @22 :Text;          # what a person typed, for lists
  mail @23 :Text $public;     # addresses, with commas between them, that are told of its end
  webhook @24 :Text;          # URL, or the name of one, that is called at its end
  notifyFailureOnly @25 :Bool $public;  # neither of them when it has completed
  calendar @26 :Text $public;  # as in a crontab, "0 3 * * 1-5": it starts then, and its end makes the job for the next time
  adminComment @27 :Text $since("0.4") $public;  # only administrators and the site's submit filter can set it
  deadlineMs @28 :Int64 $since("0.4") $public;  # the job is cancelled once it can no longer finish by this time; 0: none
  minTimeS @29 :UInt32 $since("0.4") $public;  # the time limit may be lowered to this value to meet the deadline or the queue's maximum
  minCpus @30 :UInt32 $since("0.4") $public;  # minimum number of CPUs per host
  tasksPerSocket @31 :UInt32 $since("0.4") $public;  # maximum number of tasks per socket; 0: no limit
  minTmpMb @32 :UInt32 $since("0.4") $public;  # minimum size of /tmp on each host, in MiB
  minSockets @33 :UInt32 $since("0.4") $public;  # minimum number of sockets per host
  minCores @34 :UInt32 $since("0.4") $public;  # minimum number of cores per socket
  minThreads @35 :UInt32 $since("0.4") $public;  # minimum number of threads per core
  preferredFeatures @36 :Text $since("0.4") $public;  # used instead of `features` if such hosts are available
  contiguous @37 :Bool $since("0.4") $public;  # the names of the hosts must be numbered consecutively
  fillHosts @38 :Bool $since("0.4") $public;  # fill the first hosts with tasks instead of spreading the tasks evenly
  wholeHosts @39 :Bool $since("0.4") $public;  # an exclusive job also gets all generic resources, and memory for all CPUs
  resourceLimits @40 :Text $since("0.4") $public;  # soft limits of its processes, such as STACK=8388608,CORE=unlimited
  loginEnvironment @41 :Bool $since("0.4") $public $worker("login environments");  # add the variables that the user's login shell sets on the host
  createOutputDirs @42 :Bool $since("0.4") $public;  # create missing directories of the output files
  containerImage @43 :Text $since("0.4") $worker("containers");  # run in this image: a path on the host, or [REGISTRY#]IMAGE[:TAG]
  containerName @44 :Text $since("0.4") $worker("containers");  # keep the container on the host under this name, or use the one kept there
  containerMounts @45 :List(Text) $since("0.4");  # SOURCE[:TARGET[:FLAGS]]
  containerWorkdir @46 :Text $since("0.4");  # working directory inside the container
  containerEnv @47 :List(Text) $since("0.4");  # variables for which the job's value overrides the image's
  containerMountHome @48 :Bool $since("0.4") $public;  # mount the user's home directory
  containerReadonly @49 :Bool $since("0.4") $public;  # the container's file system is read-only
  containerRemapRoot @50 :Bool $since("0.4") $public;  # the user appears as root inside the container
  sheetColumns @51 :List(Text) $since("0.5") $worker("sample sheets and rank variables");  # variables of a sample sheet, whose rows are in env: see libxce/sheet/sheet_rows.h
  rankVariables @52 :Bool $since("0.5") $public $worker("sample sheets and rank variables");  # also set RANK, LOCAL_RANK, WORLD_SIZE, MASTER_ADDR and MASTER_PORT
  maxRacks @53 :UInt32 $since("0.5") $public $scheduler("options about racks and segments");  # maximum number of racks (leaf switches); 0: any
  maxRacksWaitS @54 :UInt32 $since("0.5") $public $scheduler("options about racks and segments");  # maxRacks no longer applies after the job has waited this long; 0: it always applies
  segment @55 :UInt32 $since("0.5") $public $scheduler("options about racks and segments");  # the hosts form groups of this size, each within one rack; 0: none
  spreadSegments @56 :Bool $since("0.5") $public $scheduler("options about racks and segments");  # each segment is in a rack of its own
  consolidateSegments @57 :Bool $since("0.5") $public $scheduler("options about racks and segments");  # all segments are in the smallest level of groups that can hold them
  exclusiveRacks @58 :Bool $since("0.5") $public $scheduler("options about racks and segments");  # no other job runs in the job's racks
  queues @59 :List(Text) $since("0.5") $public $scheduler("jobs with several queues");  # it starts in whichever of these has room; includes JobSpec.queue. Empty: only that
  outputColumns @60 :Bool $since("0.6") $public $worker("columns of a sample sheet in output file names");  # %{NAME} in stdoutPath and stderrPath is the task's cell of that column of the sheet
}
enum Launch {
  program @0;                 # script or args, once, on the first host
  tasks @1;                   # args, as all tasks of its hosts
  hold @2;                    # nothing: it holds its hosts for a command elsewhere
}
enum SignalTo { all @0; script @1; steps @2; }
enum DeadDependency {         # a dependency can never be met
  cluster @0;                 # as the scheduler is set
  end @1;                     # end the job
  wait @2;                    # for ever
}

# A command that runs inside the allocation of a running job: a job of its own that is started at once and ends with that job.
struct Step {
  jobId @0 :UInt64 $public;   # whose allocation; 0: no step
  hosts @1 :List(Text) $public;  # of a request: where, one step a host; "*": on each of the job's; empty: on its first.
                              # Of a job: all hosts of the job that it belongs to
  attempt @2 :UInt32 $public;  # of that job; this and the next two are the controllers' to fill in
  arrayId @3 :UInt64 $public;  # that job's array and index
  arrayIndex @4 :UInt32 $public;
  number @5 :UInt32 $since("0.3") $public;  # of this step among the job's: the 2 of 17.2. The controllers' to fill in
  tasks @6 :List(UInt32) $since("0.3") $public;  # on each of `hosts`, in their order; of a job 0 on those that the step leaves out.
                                            # Empty: one, on the record's own host
  share @7 :StepShare $since("0.3") $public;
  cyclic @8 :Bool $since("0.3") $public;    # ranks are dealt round the hosts, one at a time
  gpus @9 :List(UInt32) $since("0.4") $public;  # number of GPUs on each host, ordered like `tasks`; empty: all GPUs of the job, shared
  gpuType @10 :Text $since("0.4") $public;  # type of these GPUs, such as h100; empty: any
  memoryMb @11 :List(UInt32) $since("0.4") $public;  # memory that it reserves on each host, in MiB, ordered like `tasks`; empty: none
  movable @12 :Bool $since("0.4") $public;  # while it waits, it may be moved to other hosts of the job that have room
  ownEnvironment @13 :Bool $since("0.4") $public;  # its environment replaces that of the job instead of adding to it
  # Instead of hosts, and of tasks, gpus and memoryMb, in larger jobs (libxce/model/packed_step.h). The controllers' to fill in
  packedHosts @14 :Text $since("0.5") $public $anyDaemon;
  packedCounts @15 :Text $since("0.5") $public $anyDaemon;
}
enum StepShare {              # of the job's processors on its host
  none @0;                    # it shares them with all other steps, and starts at once
  exact @1;                   # as many as its tasks ask for, for itself: it waits until they are free
  whole @2;                   # all of them: it waits until no other step has a share
}

struct Dependency {
  kind @0 :DependencyKind $public;
  jobId @1 :UInt64 $public;
  delayS @2 :UInt32 $since("0.3") $public;  # seconds later
  oneTask @3 :Bool $since("0.4") $public;   # if jobId is the first task of an array: that task only, not the whole array
}
enum DependencyKind {
  after @0; afterOk @1; afterNotOk @2; afterAny @3; singleton @4;
  afterCorr @5 $since("0.3");               # each task of an array after the task of the same index, if that one went well
}

enum JobState {
  pending @0; held @1; starting @2; running @3; suspended @4;
  completed @5; failed @6; killed @7; timeout @8; lost @9;
}
enum Desired { run @0; suspend @1; kill @2; }

struct Alloc {
  host @0 :Text $public;
  cpus @1 :UInt32 $public;
  memoryMb @2 :UInt64 $public;
  gres @3 :List(Gres) $public;
  tasks @4 :UInt32 $since("0.3") $public;   # 0: one
  imexChannel @5 :UInt32 $since("0.5") $public;  # the job's own channel in /dev/nvidia-caps-imex-channels; 0: none
  location @6 :Text $since("0.5") $public;  # of the host, when the job was placed
}

struct Usage { cpuMs @0 :UInt64 $public; peakMemoryKb @1 :UInt64 $public; wallMs @2 :UInt64 $public; }

struct Job {
  id @0 :UInt64 $public;
  arrayId @1 :UInt64 $public;  # id of the array's first task; 0: no array
  arrayIndex @2 :UInt32 $public;
  spec @3 :JobSpec $public;  # script, args and env only where asked for
  state @4 :JobState $public;
  desired @5 :Desired $public;  # what its owner wants of a running job
  attempt @6 :UInt32 $public;  # number of its newest dispatch; 0: never dispatched
  allocs @7 :List(Alloc) $public;
  reason @8 :Text $public;   # why it is pending, or how it ended, in words
  submitMs @9 :Int64 $public;  # wall clock of the primary, milliseconds since the epoch; so are all times
  startMs @10 :Int64 $public;
  endMs @11 :Int64 $public;
  exitCode @12 :Int32 $public;  # of an ended job; 128 + signal when a signal ended it
  exitSignal @13 :UInt32 $public;
  usage @14 :Usage $public;
  modifyIndex @15 :UInt64 $public;  # log index of its newest change
  eligibleMs @16 :Int64 $public;
  starts @17 :UInt32 $public;  # attempts of which a start was reported (more than one only for requeued jobs)
  killSignal @18 :UInt32 $public;
  stdoutFile @19 :Text $public;  # as opened by the worker
  stderrFile @20 :Text $public;
  estimatedStartMs @21 :Int64 $public;  # of a pending job, by the scheduler's newest plan; 0: unknown. Not replicated: the primary adds it
  tasks @22 :UInt32 $public;  # more than 1: this record stands for so many tasks of an array, with the ids from `id` on, that wait
                             # or ended without having started. It replaces what was known of these ids
  indices @23 :List(IndexRange) $public;  # of those tasks, in the order of their ids; pushes and lists carry the first few ranges
  adminHold @24 :Bool $public;  # held by an administrator: its owner cannot release it
  why @25 :Why $since("0.3") $public;       # it waits, or ended as it did. Of a running job held, ...: when it waits again
  endedBy @26 :UInt32 $since("0.3") $public;  # uid of who killed it, and one more; 0: nobody did
  signals @27 :UInt32 $since("0.3") $public;  # so many were sent to this attempt; the last one and its receiver:
  signal @28 :UInt32 $since("0.3") $public;
  signalTo @29 :SignalTo $since("0.3") $public;
  steps @30 :UInt32 $since("0.3") $public;  # so many have been made in it: the next one's number
  attempts @31 :AttemptLog $since("0.4") $public;
  version @32 :UInt32 $since("0.5") $public;  # rises with each change that invalidates a scheduler's decision about it
  userHold @33 :Bool $since("0.5") $public;  # held until its owner releases it; of a running job: once it waits again
  adminSuspend @34 :Bool $since("0.5") $public;  # suspended by an administrator
  adminKill @35 :Bool $since("0.5") $public;  # killed by an administrator: its owner cannot requeue it
  awaitsEarlierRun @36 :Bool $since("0.5") $public;  # HELD until the steps of its last attempt, or an unfenced predecessor, have ended
  placedMs @37 :Int64 $since("0.5") $public;  # when its newest attempt was given hosts; 0: not known
  reasonCode @38 :Code $since("0.5") $public;
  compatibility @39 :Compatibility $since("0.6") $public;  # the cluster's when it was submitted; unset: before 0.6
  slurmRules @40 :Bool $since("0.6") $public;  # it follows Slurm where that differs from 0.4
  behindOthers @41 :Bool $since("0.6") $public;  # with Why.resources: Slurm's reason is Priority
}

# Which release's meaning applies where 0.4 and 0.5 disagree.
enum Compatibility { unset @0; release04 @1; release05 @2; }

# Why a job waits, why it ended, or why a request was refused.
enum Why {
  none @0;
  # it waits
  held @1; heldByAdmin @2; requeuedHeld @3; begin @4; dependency @5; neverDependency @6; resources @7; priority @8;
  arrayLimit @9; queueStopped @10; queueLimit @11; accountLimit @12; qosLimit @13; license @14; reservation @15; noHost @16;
  # it ended
  exitCode @17; signal @18; timeLimit @19; memory @20; processes @21; hostLost @22; launch @23; preempted @24;
  # refused
  badQueue @25; badTime @26; badNodes @27; badHost @28; badFeature @29; badResources @30; badReservation @31;
  badDependency @32; badArray @33; badAccount @34; badQos @35;
  deadline @36 $since("0.4");  # ended: it could not finish by its deadline
  hung @37 $since("0.4");   # it ended: no progress within its progress timeout
}
struct IndexRange { first @0 :UInt32 $public; count @1 :UInt32 $public; step @2 :UInt32 $public; }

struct HostLoss { timeMs @0 :Int64; jobId @1 :UInt64; attempt @2 :UInt32; }   # the first attempt that an outage ended
# A script or step that was ended without proof that its processes have stopped.
struct UnfencedRun {
  jobId @0 :UInt64;
  attempt @1 :UInt32;
  stepId @2 :UInt64;         # 0: the job's script
  nameHash @3 :UInt64;       # of the job's user and name, for singleton dependencies
}
enum RebootPhase {
  none @0;
  waiting @1;                # for the host's jobs to end, or for its turn
  issued @2;                 # its worker has the order, and may be silent
  checking @3;               # it has booted, but its worker still reports a fault
  failed @4;                 # it stays out of service until an administrator acts
}
enum AfterReboot { keep @0; resume @1; drain @2; }   # what happens to Host.drained
struct HostReboot {
  phase @0 :RebootPhase;
  reason @1 :Text;
  user @2 :Text;             # who requested it
  uid @3 :UInt32;
  requestedMs @4 :Int64;
  issuedMs @5 :Int64;
  order @6 :UInt64;          # the log index at which it was issued
  atOnce @7 :UInt32;         # this and the next three: as in HostCtrl, with the defaults filled in
  timeoutS @8 :UInt32;
  keepScheduling @9 :Bool;
  after @10 :AfterReboot;
  failure @11 :Text;
  failureCode @12 :Code;
}
enum HostState { up @0; drained @1; unreachable @2; gone @3; }
struct CompletingJob {
  jobId @0 :UInt64;
  cpus @1 :UInt32;           # that it holds on this host
  awaited @2 :Bool;          # it waits for this host's epilog
}
# What a whole machine is using, whether for jobs or not, as its worker last measured it.
struct HostLoad {
  cpuPercent @0 :UInt32;        # of all its CPUs together
  usedMemoryMb @1 :UInt64;      # without the caches that the kernel can drop
  totalMemoryMb @2 :UInt64;     # 0: nothing was measured
}

struct Host {
  attrs @0 :HostAttrs;
  state @1 :HostState;
  drainReason @2 :Text;
  usedCpus @3 :UInt32;
  usedMemoryMb @4 :UInt64;
  runningJobs @5 :UInt32;
  joinedMs @6 :Int64;
  outboxApplied @7 :UInt64;
  instance @8 :UInt64;
  modifyIndex @9 :UInt64;
  usedGres @10 :List(Gres);
  drained @11 :Bool;
  leaseMs @12 :UInt32;       # its jobs with requeue may run so long after a hello of its worker; 0: for ever
  shortLeaseMs @13 :UInt32 $since("0.4");       # lease of expedited attempts; 0: not supported
  drainAfter @14 :UInt32 $since("0.4");         # number of losses in 24 hours that drains it; 0: never
  unreachableMs @15 :Int64 $since("0.4");       # when it became unreachable; 0: it is reachable
  losses @16 :List(HostLoss) $since("0.4");     # recent outages that ended an attempt, oldest first
  unfenced @17 :List(UnfencedRun) $since("0.5");  # what the controllers have given up there, and may still be running
  drainReasonCode @18 :Code $since("0.5");
  drainedBy @19 :Text $since("0.5");            # who caused drainReason; empty: it is automatic
  drainedByUid @20 :UInt32 $since("0.5");
  drainedMs @21 :Int64 $since("0.5");           # when; 0: in service, or drained before 0.5
  reboot @22 :HostReboot $since("0.5");
  completing @23 :List(CompletingJob) $since("0.5");  # those of runningJobs that only wait for epilogs
  location @24 :Text $since("0.5");  # "spine1/rack7", whose last part is the rack: from attrs.ownLocation, Topology or the NVLink domain
  instanceOfPool @25 :Instance $since("0.5");  # absent: no pool has started it
  load @26 :HostLoad $since("0.6");  # absent: unknown. Not replicated: the primary adds it to workerList
}

# Hosts that a provider starts and stops: docs/internals/pools.md.
struct Pool {
  name @0 :Text;
  provider @1 :Text;            # the name of an installed provider, or an absolute path
  settings @2 :List(Text);      # KEY=VALUE, for the provider
  hosts @3 :Text;               # the names of its hosts; empty: NAME-[1-maxHosts]
  cpus @4 :UInt32;              # of each host, as are the next three
  memoryMb @5 :UInt64;
  gres @6 :List(Gres);
  features @7 :List(Text);
  minHosts @8 :UInt32;
  maxHosts @9 :UInt32;          # includes those that are starting or stopping
  spares @10 :UInt32;           # idle hosts that are kept ready
  idleS @11 :UInt32;            # a host is stopped after it has been idle this long; 0: default, as for the next three
  joinTimeoutS @12 :UInt32;     # a host that has not joined, or is unreachable, for this long is stopped
  providerTimeoutS @13 :UInt32; # for one call of the provider
  listDelayS @14 :UInt32;       # the longest time after a start for which the provider's list may omit an instance
  priceMicros @15 :UInt64;      # per host and hour, in millionths of the site's currency
  status @16 :PoolStatus;       # maintained by the controllers; ignored in a change
}
struct PoolStatus {
  id @0 :UInt64;                # distinguishes the pool from all others, also in other clusters
  hosts @1 :UInt32;             # in any phase
  billedHosts @2 :UInt32;       # those with an Instance.startedMs
  countedMs @3 :Int64;          # the next two are the totals up to this time
  hostMs @4 :UInt64;
  costMicros @5 :UInt64;
  started @6 :UInt64;           # instances that the provider has confirmed
  failures @7 :UInt32;          # rounds of failed starts since a host last joined
  retryMs @8 :Int64;            # no host is started before this time
  error @9 :Text;               # the latest failure; empty: none since the last success
  errorCode @10 :Code;
  failedHosts @11 :List(Text);  # names whose last start failed, oldest first; they are tried last
}
# A starting or stopping host has the state `gone`, so that earlier releases give it no work.
enum InstancePhase {
  none @0;
  starting @1;                  # the provider may have been asked for it, and its worker has not joined
  running @2;
  draining @3;                  # it is stopped as soon as its jobs have ended
  stopping @4;                  # until the provider confirms that it is gone
}
struct Instance {
  phase @0 :InstancePhase;
  pool @1 :Text;
  key @2 :Text;                 # never used twice; the provider labels the instance with it
  providerId @3 :Text;          # the provider's own name for it
  requestedMs @4 :Int64;
  startedMs @5 :Int64;          # when the provider or the worker confirmed the start; 0: neither has
  idleMs @6 :Int64;             # since when it has had no job; 0: it has one, or has not joined
  forJob @7 :UInt64;            # the multi-host job for which it was started; 0: none, or it has run a job since
  hostKey @8 :Text;             # digest of the key with which it first joined; "-": with its own certificate; empty: it has not
  noticed @9 :Bool;             # it is draining because of a spot or maintenance notice
  reason @10 :Text;             # why it is draining or stopping
  reasonCode @11 :Code;
}
enum InstanceAction {
  # Of administrators and the active scheduler. A worker may send a notice about its own host.
  drain @0;                     # stop the host as soon as its jobs have ended
  notice @1;                    # the host is about to go away: drain it, and warn its jobs. It need not be in a pool
  # Of administrators:
  adopt @2;                     # hand a running host over to the pool that has its name
  forget @3;                    # remove a stopping host without the provider's confirmation
  # Of the active scheduler:
  start @4;                     # the intent, before the provider is called
  started @5;                   # the provider has the instance
  failed @6;                    # the provider has started nothing, and never will under this key
  cancel @7;                    # the provider was not called, and never will be under this key
  stop @8;                      # refused while the host has jobs
  stopFailed @9;                # the same for a host that did not work; the pool backs off
  gone @10;                     # the instance no longer exists
  stray @11;                    # the provider lists an instance of this pool that the log lacks
  error @12;                    # a call of the pool's provider has failed; without a reason: it works again
}
struct InstanceChange {
  action @0 :InstanceAction;
  host @1 :Text;
  pool @2 :Text;                # of start, adopt, stray and error
  key @3 :Text;                 # of the scheduler's changes
  providerId @4 :Text;          # of started and stray
  forJob @5 :UInt64;            # of start
  providerHash @6 :UInt64;      # of start and stray: of the provider's settings that the scheduler knows
  reason @7 :Text;
  reasonCode @8 :Code;
}
# The scheduler gets the body `dispatched`, with one status per item. Others send one item and the epoch 0.
struct PoolCtrl { epoch @0 :UInt64; items @1 :List(InstanceChange); }

struct Queue {
  name @0 :Text;
  priority @1 :Int32;
  defaultTimeS @2 :UInt32;   # 0: none
  maxTimeS @3 :UInt32;       # 0: any
  open @4 :Bool;             # takes submissions
  active @5 :Bool;           # its jobs are started
  pending @6 :UInt32;
  running @7 :UInt32;
  modifyIndex @8 :UInt64;
  maxRunningPerUser @9 :UInt32;
  isDefault @10 :Bool;
  maxRunning @11 :UInt32;
  allowedUsers @12 :List(Text);     # with allowedGroups: who may submit to it; both empty: everybody
  allowedGroups @13 :List(Text);
  maxPendingPerUser @14 :UInt32;    # waiting jobs; more submissions are refused; 0: any
  maxCpusPerUser @15 :UInt32;       # that a user's running jobs of this queue hold; 0: any
  preemptible @16 :Bool;            # its running jobs may be requeued for jobs of queues of higher priority
  hosts @17 :Text $since("0.3");                       # "n[1-3,7]": where its jobs run; "": anywhere
  defaultMemoryPerCpuMb @18 :UInt32 $since("0.3");     # of jobs that ask for no memory; 0: none
  maxNodes @19 :UInt32 $since("0.3");                  # of a job; 0: any
  allowedAccounts @20 :List(Text) $since("0.3");       # none: all
  allowedQos @21 :List(Text) $since("0.3");
  deniedAccounts @22 :List(Text) $since("0.4");        # these accounts and their sub-accounts may not submit to it
  deniedQos @23 :List(Text) $since("0.4");
  allowSubAccounts @24 :Bool $since("0.4");            # allowedAccounts includes their sub-accounts
  billingWeights @25 :Text $since("0.4");              # "cpu=1,mem=0.25G,gres/gpu=8"; "": billing is the number of CPUs
  limitsQos @26 :Text $since("0.4");                   # the limits and budgets of this QOS apply to all its jobs
  requeue @27 :Bool $since("0.4");              # its batch jobs get `requeue`, unless they have neverAgain
  graceS @28 :UInt32 $since("0.4");             # default of Recovery.graceS
  idleGpuWarnS @29 :UInt32 $since("0.5") $anyDaemon;  # a job is warned when all its GPUs have been idle this long; 0: never
  idleGpuEndS @30 :UInt32 $since("0.5") $anyDaemon;  # it is ended then; 0: never
  minRunS @31 :UInt32 $since("0.5") $scheduler("minimum run times");  # its jobs cannot be preempted before they have run this long
  priorityFactor @32 :UInt32 $since("0.5") $scheduler("a queue's priority factor");  # for weighted priorities, as Slurm's PriorityJobFactor
}

struct User { name @0 :Text; pending @1 :UInt32; running @2 :UInt32; finished @3 :UInt64; cpuMs @4 :UInt64; }

enum JobAction {
  kill @0; suspend @1; resume @2; hold @3; release @4; requeue @5; modify @6;
  requeueHold @7 $since("0.3");             # requeue, and wait until released
  notified @8 $since("0.3");                # of a scheduler: it sends mail and webhook now; with modify.comment: that has failed
  checkpoint @9 $since("0.4");              # store JobCtrl.checkpoint; also counts as progress
  progress @10 $since("0.4");               # the attempt is not hung
  confirmHosts @11 $since("0.4");           # from the primary: all hosts were alive after the script failed
  hung @12 $since("0.4");                   # from the primary: the progress timeout has passed
  taskFailed @13 $since("0.5");             # store JobCtrl.failure, unless the attempt has one already
}
struct JobCtrl {
  ids @0 :List(UInt64);
  action @1 :JobAction;
  signal @2 :UInt32;         # of kill; 0: the usual sequence TERM, then KILL
  wholeArray @3 :Bool;       # ids name arrays
  modify @4 :JobSpec;        # of modify: the fields of modifyMask
  modifyMask @5 :UInt32;     # XCE_JOB_CHANGES in libxce/model/command.h: 1 priority, 2 timeLimitS, 4 name, 8 queue, ...
  signalTo @6 :SignalTo $since("0.3");
  attempt @7 :UInt32 $since("0.4");             # of checkpoint, progress, confirmHosts and hung
  checkpoint @8 :Text $since("0.4");            # of checkpoint: the path
  failure @9 :TaskFailure $since("0.5");        # of taskFailed, which also needs attempt
  lendCpus @10 :Bool $since("0.5");             # of an administrator's suspend: other jobs may use the job's CPUs
}

enum QueueAction { create @0; update @1; remove @2; open @3; close @4; start @5; stop @6; }
struct QueueCtrl {
  action @0 :QueueAction;
  queue @1 :Queue;
  mask @2 :UInt32;   # of update, what to change: 1 priority, 2 defaultTimeS, 4 maxTimeS, 8 maxRunning, 16 maxRunningPerUser,
                     # 32 isDefault, 64 allowedUsers, 128 allowedGroups, 256 maxPendingPerUser, 512 maxCpusPerUser,
                     # 1024 preemptible, and so on by XCE_QUEUE_CHANGES in libxce/model/command.h; 0: the first six
}

enum HostAction {
  drain @0; resume @1; remove @2;
  removeLost @3;       # of an unreachable host: its jobs end as LOST, those with requeue wait again
  giveUp @4;           # the primary's own: the leases of an unreachable host have run out, it is GONE
  fenced @5 $since("0.4");    # an unreachable host is known to be powered off
  expire @6 $since("0.4");    # from the primary: the short leases of an unreachable host have expired
  overdue @7 $since("0.4");   # from the primary: jobs on an unreachable host are past their time limits
  timeOut @8 $since("0.4");   # from the primary: the host has been unreachable for the site timeout
  reboot @9 $since("0.5");
  cancelReboot @10 $since("0.5");
  rebootOverdue @11 $since("0.5");   # from the primary: a rebooting host has not returned in time
}
struct HostCtrl {
  action @0 :HostAction;
  name @1 :Text;
  reason @2 :Text;
  # Of reboot and cancelReboot, instead of the name:
  hosts @3 :List(Text) $since("0.5");
  all @4 :Bool $since("0.5");
  # Of reboot:
  atOnce @5 :UInt32 $since("0.5");           # a host waits while this many are rebooting or have failed to; 0: default
  timeoutS @6 :UInt32 $since("0.5");         # from the order until the host must be healthy again; 0: default
  keepScheduling @7 :Bool $since("0.5");     # jobs may start on a host while it waits
  after @8 :AfterReboot $since("0.5");
}

# Hosts, or cpus of them, that are kept for some users and queues for a time. Jobs of others start there only when they end before
# it begins, by their time limits.
struct Reservation {
  name @0 :Text;
  hosts @1 :List(Text);
  cpus @2 :UInt32;           # of each of the hosts; 0: the whole host
  startMs @3 :Int64;         # milliseconds since the epoch
  endMs @4 :Int64;           # it is removed then
  users @5 :List(Text);      # for whom it is; with queues: any of both
  queues @6 :List(Text);
  comment @7 :Text;
  modifyIndex @8 :UInt64;
  accounts @9 :List(Text) $since("0.3");    # as users and queues
  deniedUsers @10 :List(Text) $since("0.5") $scheduler("reservations that repeat, overlap, exclude or cover all hosts");
  deniedAccounts @11 :List(Text) $since("0.5") $scheduler("reservations that repeat, overlap, exclude or cover all hosts");
  allHosts @12 :Bool $since("0.5") $scheduler("reservations that repeat, overlap, exclude or cover all hosts");         # instead of hosts; includes those that join later
  maintenance @13 :Bool $since("0.5") $scheduler("reservations that repeat, overlap, exclude or cover all hosts");      # may overlap others, and admits only jobs that name it
  overlap @14 :Bool $since("0.5") $scheduler("reservations that repeat, overlap, exclude or cover all hosts");          # may overlap others
  repeat @15 :Repetition $since("0.5") $scheduler("reservations that repeat, overlap, exclude or cover all hosts");     # startMs and endMs then describe the first occurrence
  utcOffsetS @16 :Int32 $since("0.5") $anyDaemon;      # decides on which day of the week an occurrence starts
  compatibility @17 :Compatibility $since("0.6") $anyDaemon;  # the cluster's when it was made; set by the controllers
}
enum Repetition { none @0; hourly @1; daily @2; weekly @3; weekday @4; weekend @5; }
enum ReservationAction { create @0; remove @1; update @2 $since("0.5"); }
struct ReservationCtrl {
  action @0 :ReservationAction;
  reservation @1 :Reservation;    # of remove: its name. Of update: a modifyIndex other than 0 must be the current one
  mask @2 :UInt32 $since("0.5");  # of update: bits in the order of XCE_RESERVATION_CHANGES
}

# What one user may have at a time. 0: no limit.
struct Limits {
  jobs @0 :UInt64;           # records of jobs that wait or run; the waiting tasks of an array are one
  bytes @1 :UInt64;          # that his jobs take: scripts, environments, all fields
  sessions @2 :UInt64;       # client programs whose answers are remembered
  connections @3 :UInt64;
  watches @4 :UInt64;        # jobs of which his connections are told
  requestsPerS @5 :UInt64;
}
struct LimitCtrl {
  user @0 :Text;             # "": every user without limits of their own; "*": all users together
  limits @1 :Limits;
  mask @2 :UInt32;           # which of them to set, by their order: 1 jobs, 2 bytes, ...; 0: this user has no limits of their own any more
}
struct LimitUse { user @0 :Text; limits @1 :Limits; used @2 :Limits; }

# What a holder (an account, a user of it, a QOS, a user with a QOS) may have at a time. 0: any.
struct Quota {
  maxRunning @0 :UInt32;     # jobs
  maxPending @1 :UInt32;     # jobs that wait; more submissions are refused
  maxCpus @2 :UInt32;
  maxGpus @3 :UInt32;
  maxNodes @4 :UInt32;       # of one job
  maxTimeS @5 :UInt32;       # of one job
  maxSubmitted @6 :UInt32 $since("0.4");   # jobs that wait or run; more submissions are refused
  maxJobCpus @7 :UInt32 $since("0.4");     # per job
  maxJobGpus @8 :UInt32 $since("0.4");     # per job
  zeroLimits @9 :UInt32 $since("0.4");     # bit 1 << n: in field @n, 0 allows nothing instead of anything
  maxHosts @10 :UInt32 $since("0.4");      # of the running jobs; a host counts once per job
  maxMemoryMb @11 :UInt32 $since("0.4");   # of the running jobs
  maxJobMemoryMb @12 :UInt32 $since("0.4");   # per job
}
# A limit on a resource multiplied by time. Resources: cpu, mem (MiB), node, gres/gpu, billing, wall (1 per job).
struct TimeBudget { resource @0 :Text; minutes @1 :UInt64; }
# A resource multiplied by time, summed over the attempts that have ended.
struct TimeUsed { resource @0 :Text; seconds @1 :UInt64; }
# An account, or a user in an account.
struct Association {
  account @0 :Text;
  user @1 :Text;             # "": the account itself
  parent @2 :Text;           # of an account: the one that it is a part of
  shares @3 :UInt32;         # of what its parent has, beside its siblings'; 0 counts as 1
  isDefault @4 :Bool;        # of a user: of jobs that name no account
  quota @5 :Quota;
  qos @6 :List(Text);        # that its jobs may name; the first is the default. Empty: all, and none by default
  defaultQos @7 :Text $since("0.4");              # takes precedence over the first of `qos`; inherited
  userDefaults @8 :Quota $since("0.4");           # of an account: limits of each user in and below it, unless set further down
  queues @9 :List(Text) $since("0.4");            # of a user: the only queues for this account; empty: all
  budgets @10 :List(TimeBudget) $since("0.4");    # includes sub-accounts
  used @11 :List(TimeUsed) $since("0.4");         # maintained by the controllers; ignored in a change
  description @12 :Text $since("0.4");
  organization @13 :Text $since("0.4");
  guaranteedCpus @14 :UInt32 $since("0.5") $scheduler("guaranteed CPUs or GPUs");  # of an account: its jobs may preempt borrowers to get this many
  guaranteedGpus @15 :UInt32 $since("0.5") $scheduler("guaranteed CPUs or GPUs");
  parentShares @16 :Bool $since("0.5") $scheduler("using the fair share of the parent account");  # for fair share it counts as a part of its parent, as Slurm's Fairshare=parent
}
struct Qos {
  name @0 :Text;
  priority @1 :Int32;
  all @2 :Quota;             # of all its jobs together
  eachUser @3 :Quota;
  budgets @4 :List(TimeBudget) $since("0.4");
  used @5 :List(TimeUsed) $since("0.4");          # maintained by the controllers; ignored in a change
  description @6 :Text $since("0.4");
  preempts @7 :List(Text) $since("0.5") $scheduler("preemption by QOS");  # its jobs may preempt the jobs of these QOS
  minRunS @8 :UInt32 $since("0.5") $scheduler("minimum run times");  # its jobs cannot be preempted before they have run this long
}
struct License {
  name @0 :Text;
  total @1 :UInt32;
  elsewhere @2 :UInt32;      # of them in use outside this cluster
  used @3 :UInt32;           # by running jobs. Not kept: the answers have it
}
struct Rack { location @0 :Text; hosts @1 :Text; }   # "spine1/rack7", "n[1-18]"
struct Topology {            # a cluster has at most one; it may name hosts that have not joined
  racks @0 :List(Rack) $anyDaemon;
  blockSizes @1 :List(UInt32) $scheduler("block sizes");   # as Slurm's BlockSizes: racks are blocks, and jobs wait for the fewest. Empty: best effort
}
enum PolicyKind { association @0; qos @1; license @2; topology @3 $since("0.5"); pool @4 $since("0.5"); }
struct Policy {              # one of these
  kind @0 :PolicyKind;
  association @1 :Association;
  qos @2 :Qos;
  license @3 :License;
  modifyIndex @4 :UInt64;    # of a change: refused when the record has changed since this one; 0: changed in any case
  topology @5 :Topology $since("0.5");
  pool @6 :Pool $since("0.5") $scheduler("pools");
}
struct PolicyCtrl {
  remove @0 :Bool;                    # else the record is made, or takes the place of the one there
  policy @1 :Policy;
  complete @2 :Bool $since("0.4");    # the sender knows the fields of 0.4; otherwise the record keeps their values
  resetUsed @3 :Bool $since("0.4");   # clears `used`, also in the sub-accounts and users of an account
  withPreemption @4 :Bool $since("0.5");  # the sender knows the fields of 0.5; otherwise the record keeps their values
}

# What administrators have defined. Counters, usage and modifyIndex are not part of it.
struct Configuration {
  queues @0 :List(Queue);
  associations @1 :List(Association);
  qos @2 :List(Qos);
  licenses @3 :List(License);
  limits @4 :List(LimitCtrl);         # the mask names what differs from the built-in or inherited limits
  reservations @5 :List(Reservation);
  topology @6 :Topology $since("0.5");
  pools @7 :List(Pool) $since("0.5") $scheduler("pools");
  compatibility @8 :Compatibility $since("0.6") $anyDaemon;  # unset: unchanged. It cannot be removed
}
struct ConfigPage {
  configuration @0 :Configuration;
  digest @1 :UInt64;                  # of the whole configuration, not only of this page; never 0
}
# Changes everything or nothing. A refusal has `affected` as its body: the position of the record at fault in `put`, counted
# from 1 through its lists in their order, or 0.
struct ConfigChange {
  baseDigest @0 :UInt64;              # refused unless the configuration still has this digest; 0: any
  put @1 :Configuration;              # records to create or replace
  remove @2 :Configuration;           # records to remove; only their names count
  checkOnly @3 :Bool;                 # gives the same result, but changes nothing
}

# Sums over the unfinished jobs that have the same first four fields. Steps do not count. Several pages may have a row
# with the same four fields.
struct WorkloadRow {
  queue @0 :Text;
  account @1 :Text;
  waiting @2 :Bool;                   # pending or held; false: they hold allocations
  why @3 :Why;                        # of waiting jobs
  jobs @4 :UInt64;                    # each task of an array counts
  cpus @5 :UInt64;                    # allocated, as are the next two
  gpus @6 :UInt64;
  memoryMb @7 :UInt64;
  oldestMs @8 :Int64;                 # of waiting jobs: the earliest time at which one of them began to wait
}
# How long jobs waited until they were dispatched: a histogram that only grows while WorkloadPage.epoch stays the same.
struct StartWaits {
  queue @0 :Text;
  account @1 :Text;
  counts @2 :List(UInt64);            # one per WorkloadPage.waitBoundsS, then one for longer waits; not cumulative
  sumMs @3 :UInt64;
}
struct WorkloadPage {
  rows @0 :List(WorkloadRow);
  startWaits @1 :List(StartWaits);    # on the first page only, as are the next two
  waitBoundsS @2 :List(UInt32);
  epoch @3 :UInt64;                   # changes with the primary, because startWaits is not replicated
}

# Usage within [sinceMs, untilMs), including that of running attempts.
struct LedgerQuery {
  sinceMs @0 :Int64;                  # 0: from the beginning
  untilMs @1 :Int64;                  # 0: until now
  user @2 :Text;                      # "": all
  queue @3 :Text;                     # "": all
  halfLifeS @4 :UInt32;               # for fair share: `used` decays, and omits usage before a reset; 0: the exact sums
  corrections @5 :Bool $since("0.6"); # list the corrections that were made in the period, instead of rows
}
struct UsageChange { resource @0 :Text; seconds @1 :Int64; }   # a resource as in LedgerRow; negative: a credit
# An administrator's change to the usage of one user in one account and queue.
struct LedgerCorrection {
  account @0 :Text;                   # "": jobs without an account
  user @1 :Text;
  queue @2 :Text;
  qos @3 :Text;                       # its budgets are corrected too; "": none
  sinceMs @4 :Int64;                  # a credit is taken from the newest usage of finished attempts within [sinceMs, untilMs)
  untilMs @5 :Int64;                  # a charge is booked just before this time; 0: now
  changes @6 :List(UsageChange);
  reason @7 :Text;
  key @8 :Text;                       # a repetition with the same key changes nothing; "": none
  number @9 :UInt64;                  # the controllers set this field and the next two
  author @10 :Text;
  madeMs @11 :Int64;
}
# The usage of one user in one account and queue. Resources are those of TimeBudget, and gres/gpu:TYPE as a part of gres/gpu.
struct LedgerRow {
  account @0 :Text;                   # "": jobs without an account
  user @1 :Text;
  queue @2 :Text;                     # "", only with halfLifeS: the usage before beganMs of this user, or of all ("") was reset
  used @3 :List(TimeUsed);
  failed @4 :List(TimeUsed);          # the part of `used` after the last checkpoint of attempts that failed, timed out or were lost
  preempted @5 :List(TimeUsed);       # the same for preempted attempts
  jobs @6 :UInt64;                    # first attempts that were placed in the period
  attempts @7 :UInt64;                # all attempts that were placed in the period
  waitS @8 :UInt64;                   # the sum of their waiting times
  maxWaitS @9 :UInt64;
}
struct LedgerPage {
  rows @0 :List(LedgerRow);           # ordered by account, user and queue
  sinceMs @1 :Int64;                  # the period that the rows cover: the query's, moved to boundaries that the ledger has
  untilMs @2 :Int64;
  beganMs @3 :Int64;                  # attempts that ended before this time are only in the job history; 0: there are none
  nowMs @4 :Int64;
  corrections @5 :List(LedgerCorrection) $since("0.6");   # oldest first; see LedgerQuery
}

struct RunTask { jobId @0 :UInt64; args @1 :List(Text); }   # as jobSubmit of a step on the job's first host

struct Dispatch {
  jobId @0 :UInt64;
  attempt @1 :UInt32;
  allocs @2 :List(Alloc);
  jobVersion @3 :UInt32 $since("0.5");  # Job.version as the scheduler judged it, plus 1; 0: not checked
  rulesIndex @4 :UInt64 $since("0.5");  # with jobVersion: the highest modifyIndex of the queues and policies that it knew
  queue @5 :Text $since("0.5");  # one of JobOptions.queues, in which the job starts; empty: the job's queue
}
struct Eviction {            # a running job is stopped and waits again
  jobId @0 :UInt64;
  attempt @1 :UInt32;
  reason @2 :Text;
  reasonCode @3 :Code $since("0.5");
  forJob @4 :UInt64 $since("0.5");  # the waiting job that needs the room; 0: not named
}
struct Dispatches { epoch @0 :UInt64; items @1 :List(Dispatch); evictions @2 :List(Eviction); }
# hopeless: a dependency can never be met, so the job is ended (KILLED) with that reason.
struct PendReason {
  jobId @0 :UInt64;
  reason @1 :Text;
  hopeless @2 :Bool;
  why @3 :Why $since("0.3");
  tasks @4 :UInt32 $since("0.3");   # so many of the record's, from jobId on; 0: all
  jobVersion @5 :UInt32 $since("0.5");  # with hopeless: as in Dispatch
  reasonCode @6 :Code $since("0.5");
  behindOthers @7 :Bool $since("0.6");  # see Job
}
struct PendReasons { epoch @0 :UInt64; items @1 :List(PendReason); }
struct Estimate { jobId @0 :UInt64; startMs @1 :Int64; }   # 0: no longer known
struct Estimates { epoch @0 :UInt64; items @1 :List(Estimate); }

enum MemberAction { add @0; remove @1; replace @2; transfer @3; }
struct MemberCtrl { action @0 :MemberAction; nodeId @1 :UInt64; host @2 :Text; port @3 :UInt16; }

enum SiteEvent { none @0; prologFailed @1; epilogFailed @2; epilogEnded @3; gpuUsage @4; }
enum NotifyKind { start @0; finish @1; fail @2; stop @3; chkpt @4; resumed @5; }
struct Notify {
  host @0 :Text;
  instance @1 :UInt64;
  items @2 :List(Report);
}
struct Report {
  outboxSeq @0 :UInt64;      # rises by one a report of a host, over restarts; applied once, in order
  kind @1 :NotifyKind;
  jobId @2 :UInt64;
  attempt @3 :UInt32;
  exitCode @4 :Int32;
  exitSignal @5 :UInt32;
  outcome @6 :JobState;      # of finish and fail
  usage @7 :Usage;
  message @8 :Text;
  timeMs @9 :Int64;
  stdoutFile @10 :Text;
  stderrFile @11 :Text;
  why @12 :Why $since("0.3");
  outputStart @13 :OutputStart $since("0.5");   # of start
  messageCode @14 :Code $since("0.5");
  # A report about a prolog or epilog has the kind chkpt and no jobId, so older controllers skip it.
  siteEvent @15 :SiteEvent $since("0.5");
  siteJob @16 :UInt64 $since("0.5");
  gpuUsage @17 :GpuUsage $since("0.5");  # of the site event gpuUsage
  inherited @18 :Bool $since("0.6");     # the attempt was launched before a restore, which may have reused its number
}

struct BackupRead { id @0 :UInt64; offset @1 :UInt64; }

struct Subscribe {
  fromRevision @0 :UInt64;
  jobs @1 :List(UInt64);  # events of these jobs alone, from now on; none: all events
}

struct Reply {
  seq @0 :UInt64;
  status @1 :Int32;          # 0, or one of xce/errnox.h
  message @2 :Text;          # what went wrong and what to do, for people
  redirectHost @3 :Text;
  redirectPort @4 :UInt16;
  term @5 :UInt64;
  index @6 :UInt64;          # log index that this answer reflects
  body @7 :Body;
  outcome @8 :UInt8;         # of a failed write: 1 not applied, 2 unknown, 3 applied
  clusterId @9 :UInt64;
  nextAfter @10 :Text;       # the list goes on: ask for what is behind this name; "": that was all
  why @11 :Why $since("0.3");   # of a refusal
  spreadMs @12 :UInt32 $since("0.3");   # to a worker of a large cluster: when it loses this connection, it waits a random part of this
  messageCode @13 :Code $since("0.5");
}

struct Body {
  union {
    none @0 :Void;
    hello @1 :HelloReply;
    jobs @2 :JobPage;
    hosts @3 :List(Host);
    queues @4 :List(Queue);
    users @5 :List(User);
    gres @6 :List(Gres);
    conf @7 :ClusterConf;
    cluster @8 :ClusterStatus;
    log @9 :LogChunk;
    joined @10 :Joined;
    submitted @11 :Submitted;
    affected @12 :UInt32;            # how many jobs a control changed
    dispatched @13 :List(Int32);     # one status an item
    text @14 :Text;
    data @15 :Data;
    backup @16 :BackupPart;
    reservations @17 :List(Reservation);
    limits @18 :List(LimitUse);
    policies @19 :List(Policy) $since("0.3");
    config @20 :ConfigPage $since("0.5");
    workload @21 :WorkloadPage $since("0.5");
    ledger @22 :LedgerPage $since("0.5");
  }
}

struct HelloReply {
  nodeId @0 :UInt64;
  applied @1 :UInt64;
  outboxApplied @2 :UInt64;   # of a worker: reports up to here are applied
  joined @3 :Bool;            # this connection has joined
  serverMs @4 :Int64;
  schedulerEpoch @5 :UInt64;  # of the active scheduler
  version @6 :Text;
  hostKnown @7 :Bool;
  members @8 :List(Node);     # the controllers as of now: where else to look for a primary
  leaseMs @9 :UInt32;         # of a joined worker: its jobs with requeue may run so long after this hello was sent
  compatibility @10 :Compatibility $since("0.6");  # the cluster's; the answer is sent again when it changes
  earlierCompatibility @11 :Compatibility $since("0.6");  # of the jobs and reservations that have none
}
struct BackupPart {           # of the bytes of a backup; the answer to `backup` has none
  id @0 :UInt64;              # for the next backupRead, on the same connection
  index @1 :UInt64;           # everything up to this log index is in it
  total @2 :UInt64;           # bytes
  offset @3 :UInt64;
  data @4 :Data;
  crc @5 :UInt32;             # CRC32C of all bytes up to the end of data
}
struct JobPage { jobs @0 :List(Job); nextAfterId @1 :UInt64; total @2 :UInt64; }   # nextAfterId 0: last page
# active: a scheduler may dispatch; for a worker, the controllers act on Report.siteEvent.
# epoch: for a worker, the HostReboot.order that it must carry out now, or 0.
struct Joined { revision @0 :UInt64; epoch @1 :UInt64; active @2 :Bool; outboxApplied @3 :UInt64; }
struct Submitted { jobId @0 :UInt64; count @1 :UInt32; existing @2 :Bool; }
struct Node {
  id @0 :UInt64; host @1 :Text; port @2 :UInt16; role @3 :Text; connected @4 :Bool; matchIndex @5 :UInt64; lastContactMs @6 :Int64;
  release @7 :Text;           # "0.2.0"; "": not known
}
struct ClusterConf { nodes @0 :List(Node); heartbeatMs @1 :UInt32; electionTimeoutMs @2 :UInt32; clusterId @3 :UInt64; }
struct ClusterStatus {
  nodeId @0 :UInt64; role @1 :Text; leaderId @2 :UInt64; term @3 :UInt64; commit @4 :UInt64; applied @5 :UInt64; lastIndex @6 :UInt64;
  nodes @7 :List(Node); uptimeMs @8 :Int64; jobsPending @9 :UInt64; jobsRunning @10 :UInt64; jobsFinished @11 :UInt64;
  sessions @12 :UInt64; lastElectionMs @13 :Int64; lastElectionTookMs @14 :Int64; ready @15 :Bool; disk @16 :Text; clusterId @17 :UInt64;
  schedulerName @18 :Text; heartbeatMs @19 :UInt32; electionTimeoutMs @20 :UInt32;
  version @21 :Text;          # the cluster's, "0.2": see docs/internals/storage.md
  alarms @22 :List(Alarm) $since("0.6");
  founderId @23 :UInt64 $since("0.6");  # the ID that the cluster had before any restore
  restoredMs @24 :Int64 $since("0.6");  # when it was last restored from a backup; 0: never
  compatibility @25 :Compatibility $since("0.6");
}
struct Alarm {                # a condition that needs an administrator
  message @0 :Text;
  messageCode @1 :Code;
  remedy @2 :Text;
  controller @3 :UInt64;      # that raised it
  more @4 :UInt32;            # further alarms of this code and controller that are not listed
}

struct Push {
  revision @0 :UInt64;       # log index of the change; rises
  events @1 :List(Event);
}
struct Event {
  union {
    job @0 :Job;             # new state of a job (workers get it in full)
    jobRemoved @1 :UInt64;
    host @2 :Host;
    hostRemoved @3 :Text;
    queue @4 :Queue;
    queueRemoved @5 :Text;
    gap @6 :UInt64;          # events up to this revision are gone: take the state anew
    wakeup @7 :Void;
    logQuery @8 :LogQuery;   # to a worker: answer with jobLogData
    outboxApplied @9 :UInt64; # to a worker: reports up to here are applied
    scheduler @10 :SchedulerInfo;
    schedAdmin @11 :SchedAdmin;   # to the active scheduler: answer with jobLogData
    reservation @12 :Reservation;
    reservationRemoved @13 :Text;
    jobsRemoved @14 :JobRange;
    policy @15 :Policy $since("0.3");
    policyRemoved @16 :Policy $since("0.3");   # its kind and its names
  }
}
struct SchedAdmin { queryId @0 :UInt64; command @1 :Text; }
struct JobRange { first @0 :UInt64; count @1 :UInt32; }
struct LogQuery { queryId @0 :UInt64; jobId @1 :UInt64; stream @2 :Stream; offset @3 :UInt64; limit @4 :UInt32; waitMs @5 :UInt32; }
struct SchedulerInfo { epoch @0 :UInt64; clientIdHi @1 :UInt64; clientIdLo @2 :UInt64; name @3 :Text; }

# From a controller to its connection: either a reply or a push.
struct ServerMessage {
  union {
    reply @0 :Reply;
    push @1 :Push;
  }
}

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
# owner and administrators get them (model/wire/redaction.h).
annotation public @0xe41b7c09a35d82f6 (field) :Void;
# Which daemons must know a field of a job, queue, policy or reservation. An older worker or scheduler would ignore a value
# other than 0 or empty, so it gets no such job (model/types/daemon_release.h). The text names the field in messages. The
# build fails unless every such field that is newer than the oldest supported daemons has one of these three.
annotation worker @0xd94f6a1c3b8e2075 (field) :Text;
annotation scheduler @0xb17c52e9a40d6f83 (field) :Text;
annotation anyDaemon @0xf3a80d6b5c19e247 (field) :Void;

# The C++ model is generated from the types that have $model (model/types/generate_model.py). A field fooBar becomes the
# member foo_bar. A Text `x` and a Code `xCode` become one CodedText. The order in which the fields are written here is
# that of members, JSON keys, hashes and sizes, so it never changes, although it differs from the order of their numbers.
annotation model (struct, enum) :Void;
annotation outOfLine (struct) :Void;  # for a large struct that many files use: see model/types/out_of_line.h
annotation hasEmpty (struct) :Void;   # it gets empty(), which tells whether every member has its default
annotation cxxName (struct, field, enumerant) :Text;
annotation cxxType (field) :Text;
annotation cxxDefault (field) :Text;  # of a new C++ value; the default on the wire stays
annotation rare (field) :Void;        # usually empty, so it takes only a pointer (model/types/rare.h)
annotation memberOf (field) :Text;    # it belongs to this other C++ struct
annotation ownCodec (field) :Void;    # generic code skips the member; model/wire/codec.cc encodes it
annotation noMember (field) :Void;

# In JSON, a field has the name of its member, and the form that its type suggests (model/json/forms.h).
annotation description (field) :Text;  # for users of REST and --json; also the help of a setting (model/settings)
annotation json (field) :Text;         # values of xce::Special, such as "hidden" or "pairs object"
annotation jsonName (field) :Text;
annotation jsonMax (field) :UInt64;    # the largest number, or the longest text in bytes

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
struct OnBehalf $model $cxxName("Person") {
  user @0 :Text;
  uid @1 :UInt32;
  gid @2 :UInt32;
  administrator @3 :Bool;  # with the apiserver's own rights, under this name
  withoutRoles @4 :Bool $since("0.6");  # the person's role in AccessPolicy does not apply
  bearer @5 :Bearer $since("0.7") $rare;
}
# The token that a request to an apiserver had.
struct Bearer $model $hasEmpty {
  portal @0 :Text;  # the token's user, if it acts for another one
  tokenId @1 :Text;  # see ApiToken
  tokenName @2 :Text;
  tokenRole @3 :Text;
}

enum Role $model { none @0; user @1; worker @2; scheduler @3; apiserver @4; controller @5; }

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
    accessRead @47 :ApiToken $since("0.6");         # a read: the caller's rights, and whether this token is valid
    tokenCtrl @48 :TokenCtrl $since("0.6");         # a write; answers `affected`
    tokenList @49 :Text $since("0.6");              # a read, in pages: of this user; "": of the caller; "*": of all
    auditRead @50 :AuditQuery $since("0.6");        # in pages; any controller answers with `text`: lines of its own log
    auditDenial @51 :AuditDenial $since("0.6");     # of an apiserver, on behalf of the person whom it denied
    certificateCtrl @52 :CertificateCtrl $since("0.7");  # a write; answers `affected`: the records that changed
    certificateList @53 :Void $since("0.7");             # a read, in pages, by serial number
    jobPreview @54 :JobCtrl $since("0.8");                # a read: what this control would do now
    serviceCtrl @55 :ServiceCtrl $since("0.8");           # a write; answers `affected`
    serviceList @56 :Void $since("0.8");                  # a read, in pages: those that the caller may see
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

struct JobFilter $model $outOfLine {
  ids @0 :List(UInt64);
  states @1 :UInt32 $json("states");  # bit mask of 1 << JobState; 0 = all
  user @2 :Text;
  queue @3 :Text;
  host @4 :Text;  # allocated to this host
  name @5 :Text;
  arrayId @6 :UInt64;
  afterId @7 :UInt64;  # page: jobs with a higher id (lower, when descending)
  limit @8 :UInt32;  # rows a page; 0 = the server's choice; bounded by the server
  descending @9 :Bool;
  full @10 :Bool;  # with script, arguments and environment
  sinceMs @11 :Int64;  # ended at this time or later; 0: any time, and those that have not ended
  untilMs @12 :Int64;  # ended before this time; 0: any time, and those that have not ended
  steps @13 :Steps $since("0.3");
  stepsOf @14 :List(UInt64) $since("0.3");  # the steps of these jobs alone
  account @15 :Text $since("0.3");
  toNotify @16 :Bool $since("0.3");  # ended jobs whose mail or webhook is still to be sent
  nameContains @17 :Text $since("0.5") $jsonMax(1024) $description("part of the job's name, in any case");
  submittedSinceMs @18 :Int64 $since("0.5");  # submitted at this time or later; 0: any time
  submittedUntilMs @19 :Int64 $since("0.5");  # submitted before this time; 0: any time
  tags @20 :List(Text) $since("0.8")
      $description("tags that the job must have, each KEY=VALUE, or KEY for any value");
  dependent @21 :Bool $since("0.8") $json("hidden");  # only jobs that have dependencies
}

enum Steps $model { all @0; none @1; only @2; }   # jobs and steps, jobs alone, steps alone

struct JobLog $model $cxxName("OutputRequest") {
  id @0 :UInt64 $cxxName("job") $jsonName("id");
  stream @1 :Stream;
  offset @2 :UInt64;
  limit @3 :UInt32;  # bytes
  waitMs @4 :UInt32;  # with nothing at offset: answer when there is, or the job has ended, at most so much later
  # Instead of output, the caller wants a file stream (model/files/protocol.h): to a host of the job, or, without a job,
  # to a host of `queue`.
  opensStream @5 :Bool $since("0.8") $json("hidden");
  queue @6 :Text $since("0.8") $json("hidden");  # empty: the default queue
  triedHosts @7 :List(Text) $since("0.8") $json("hidden");  # the stream must lead to another host
}
enum Stream $model {
  stdout @0;
  stderr @1;
  usage @2 $since("0.3");      # what the job uses now, as one line: cpu_ms, memory_kb, peak_memory_kb, processes
  samples @3 $since("0.3");    # what it has used over time, a line each: time_ms, cpu_ms, memory_kb, gpu_percent (-1: not known)
}
struct LogChunk $model $cxxName("OutputChunk") {
  queryId @0 :UInt64;
  status @1 :Int32;
  data @2 :Data $json("bytes");
  offset @3 :UInt64;
  eof @4 :Bool;
  message @5 :Text;
  messageCode @6 :Code $since("0.5");
  # Only in the answer to opensStream.
  host @7 :Text $since("0.8") $json("hidden");
  meeting @8 :Text $since("0.8") $json("hidden");  # see model/stream/messages.h
}

struct DeviceId $model {
  uuid @0 :Text $public;
  pciAddress @1 :Text $public;
}

struct Gres $model {
  name @0 :Text $public;  # "gpu", or with a type "gpu:h100"; who asks for "gpu" gets any type
  count @1 :UInt32 $public;
  # of what a job holds on a host: which ones, by the host's numbers; empty: not told apart. Of a host: the numbers of
  # its devices; empty: 0 to count - 1
  indices @2 :List(UInt32) $public;
  # with a count of 1: only this many millionths of the device; 0: all of it
  fractionPpm @3 :UInt32 $since("0.5") $public $scheduler("fractions of a GPU");
  # of what a job holds: the identities of `indices`; empty: unknown
  devices @4 :List(DeviceId) $since("0.5") $public $anyDaemon $rare;
}

struct Join $model {
  role @0 :Role;
  host @1 :HostAttrs;  # of a worker
  instance @2 :UInt64;  # random per start of the daemon
  unknown @3 :List(UInt64) $noMember;  # reserved
  leaseMs @4 :UInt32;  # of a worker, set by the primary: the lease that hello gives from now on
  shortLeases @5 :Bool $since("0.4");  # the worker enforces AttemptLog.leaseMs
  shortLeaseMs @6 :UInt32 $since("0.4");  # set by the primary: see Host
  drainAfter @7 :UInt32 $since("0.4");  # set by the primary: see Host
  failedReboot @8 :UInt64 $since("0.5");  # the HostReboot.order for which the reboot program failed; 0: none
  rebootError @9 :Text $since("0.5");  # how it failed
  clusterId @12 :UInt64 $since("0.6");  # any other cluster refuses the join; 0: any. Not in the log
  seenIndex @13 :UInt64 $since("0.6");  # with clusterId: so does that cluster if its log is shorter
  instanceKey @10 :Text $since("0.5");  # set by the primary: the Instance.key in the worker's certificate; empty: none
  hostKey @11 :Text $since("0.5");  # set by the primary: see Instance
  term @14 :UInt64 $since("0.7");  # of a worker or scheduler, set by the primary: its Raft term
  # of a worker: copies of final reports in its outbox. They correct assumed outcomes before a job can restart there
  results @15 :List(Report) $since("0.8");
  leaseExpired @16 :Bool $since("0.8");  # of a worker: its jobs that can restart are paused
}

struct HostAttrs $model $outOfLine {
  name @0 :Text;
  cpus @1 :UInt32;
  memoryMb @2 :UInt64;
  gres @3 :List(Gres);
  version @4 :Text;
  address @5 :Text;
  bootId @6 :Text $json("hidden");
  # of the worker's data directory; a host's name belongs to one. 0: it has none; proves whose name it is
  workerId @7 :UInt64 $json("hidden");
  # why this host can start no jobs now, by its worker's own word; empty: it can
  fault @8 :Text $description("problem that prevents the host from starting jobs; empty if there is none");
  features @9 :List(Text) $since("0.3");  # that jobs can ask for
  enforces @13 :Enforcement $since("0.4") $rare
      $description("methods that this host uses to enforce job limits; an empty value means that the worker did not "
                   "report the method");
  sockets @10 :UInt32 $since("0.3");  # of the machine; 0: not known
  cores @11 :UInt32 $since("0.3");  # of a socket
  threads @12 :UInt32 $since("0.3");  # of a core
  tmpMb @14 :UInt32 $since("0.4");  # size of /tmp in MiB; 0: unknown
  hasProlog @16 :Bool $since("0.5") $json("hidden");
  hasEpilog @17 :Bool $since("0.5") $json("hidden");  # its worker answers AttemptLog.completingMs with epilogEnded
  dataDirId @15 :UInt64 $since("0.5") $json("hidden");  # changes when the worker's data directory is lost; 0: unknown
  canReboot @18 :Bool $since("0.5") $description("whether the host's worker has a reboot program");
  hardware @19 :Hardware $since("0.5") $rare $json("none")
      $description("the host's devices; null if its worker does not report them");
  ownLocation @20 :Text $since("0.5") $json("hidden");  # from the worker's settings; empty: none
  lacksContainerRuntime @21 :Bool $since("0.6")
      $description("the worker cannot find Apptainer, so the host gets no jobs with a container");
  ipAddress @22 :Text $since("0.6")
      $description("numeric address at which other hosts reach this one; empty if its worker does not report one");
  memoryPerCpuMb @23 :UInt32 $since("0.8") $json("none")
      $description("memory per CPU in MiB that a job gets here if neither it nor its queue names any");
  onlyUser @24 :Text $since("0.8")
      $description("the host runs only this user's jobs, because its worker is not root; usually empty");
}

struct GpuDevice $model {  # a card, or a MIG instance or partition of one
  number @0 :UInt32;  # as in Gres.indices
  resource @1 :Text;  # the name under which it is offered, such as "gpu:h100"; empty: it is not
  uuid @2 :Text;
  pciAddress @3 :Text;
  model @4 :Text;
  memoryMb @5 :UInt64;  # 0: unknown
  numaNode @6 :Int32 = -1 $description("NUMA node; -1 if unknown");
  # the numbers of the host's GPUs that it reaches over NVLink or XGMI
  peers @7 :List(UInt32) $description("numbers of the host's GPUs that this one is directly linked to");
  fault @8 :Text $description("why the GPU has failed, which stops its jobs; empty if it has not");
  warning @9 :Text $since("0.6") $description("why the GPU gets no new jobs, while its jobs continue; usually empty");
}
struct NetworkCard $model {
  name @0 :Text;  # "mlx5_0", "eth0"
  kind @1 :Text;  # infiniband or ethernet
  pciAddress @2 :Text;
  numaNode @3 :Int32 = -1 $description("NUMA node; -1 if unknown");
}
struct Hardware $model $hasEmpty {
  architecture @0 :Text;  # as uname -m prints it
  gpus @1 :List(GpuDevice);
  networkCards @2 :List(NetworkCard);
  nvlinkDomain @3 :Text;  # equal on hosts whose GPUs are connected by NVLink; empty: none
  imexChannels @4 :UInt32;  # the driver's number of IMEX channels; 0: none
}

struct Enforcement $model $hasEmpty {  # how a host enforces each limit on its jobs; "": not reported
  memory @0 :Text $description("how memory limits are enforced: cgroup, polling or off");
  processes @1 :Text $description("how process limits are enforced: cgroup, polling or off");
  cpus @2 :Text $description("how CPU limits are enforced: cpuset, quota+affinity, quota, affinity or off");
  gpus @3 :Text $description("how access to GPUs is restricted: cgroup or environment");
  tmp @4 :Text $description("whether a job's /tmp is private or shared");
}

struct JobSpec $model $outOfLine {
  name @0 :Text $public $jsonMax(1024);
  user @1 :Text $public $jsonMax(63)
      $description("user to run as; default: the caller. Only administrators can specify another user");
  uid @2 :UInt32 $public;
  gid @3 :UInt32 $public;
  queue @4 :Text $public $jsonMax(255)
      $description("queue to submit to, or several separated by commas; default: the cluster's default queue");
  # a script with a #! line; empty when args alone is the command
  script @5 :Data $memberOf("JobBody") $json("text") $jsonMax(1048576) $description("a script that begins with #!");
  # arguments of the script, or the command and its arguments
  args @6 :List(Text) $memberOf("JobBody") $description("arguments of the script");
  env @7 :List(Text) $memberOf("JobBody") $cxxType("SharedTexts") $json("pairs")
      $description("environment: {\"KEY\": \"VALUE\"} or [\"KEY=VALUE\"]");
  workDir @8 :Text $public $jsonMax(4095)
      $description("working directory, as an absolute path; default: HOME in env, or else /tmp");
  stdinPath @26 :Text $public $rare $jsonMax(4095);
  stdoutPath @9 :Text $public $rare $jsonMax(4095)
      $description("file for standard output; may contain %j (job ID), %A (array ID), %a (array index), %x (job "
                   "name) and %u (user); default xce-%j.out");
  # empty: as stdout
  stderrPath @10 :Text $public $rare $jsonMax(4095)
      $description("file for standard error; default: same as stdout_path");
  # of each task; a job that names no tasks has one a host
  cpus @11 :UInt32 $public $cxxDefault("1") $json("fromOne")
      $description("CPUs per task, or per host if ntasks is not set; default 1");
  memoryMb @12 :UInt64 $public $jsonMax(0x1000000000000000) $description("memory per host, in MiB");
  gres @13 :List(Gres) $public $rare $description("generic resources per host, such as {\"gpu\": 2}");
  # hosts; 0 counts as 1
  nodes @14 :UInt32 $public $cxxDefault("1") $json("fromOne") $description("number of hosts; default 1");
  exclusive @15 :Bool $public $description("do not share the job's hosts with other jobs");
  hold @20 :Bool $public $description("do not start the job until it is released");
  # may be started again when its host is lost
  requeue @21 :Bool $public $description("restart the job if its host is lost");
  timeLimitS @16 :UInt32 $public $json("none") $description("time limit in seconds; null or 0: the queue's default");
  # sent warnBeforeS before the limit; 0: none
  warnSignal @17 :UInt32 $public $cxxType("uint8_t") $jsonMax(64)
      $description("signal to send warn_before_s seconds before the time limit");
  warnBeforeS @18 :UInt32 $public;
  priority @19 :Int32 $public;
  submitKey @22 :Text $description("idempotency key: submissions with the same key create one job");
  array @23 :List(UInt32) $rare $ownCodec;  # indices; empty: no array
  comment @27 :Text $public $rare $jsonMax(4096);
  account @31 :Text $public $rare;  # that the job is charged to
  # tasks that may run at once; 0: any
  arrayLimit @24 :UInt32 $public $description("maximum number of array tasks running at once; 0: no limit");
  # of everything but submitKey, to tell a replay from another submission of that key
  bodyHash @28 :UInt64 $json("hidden");
  # of the job's processes, as umask(2) takes it, plus 01000; 0: 022
  umask @30 :UInt16 $public $json("umask") $description("umask of the job's processes; default 022");
  dependencies @25 :List(Dependency) $public $rare;
  step @29 :Step $public $cxxType("std::shared_ptr<const Step>");  # absent: a job that the scheduler starts
  options @32 :JobOptions $since("0.3") $public $rare;
  recovery @33 :Recovery $since("0.4") $public $rare;
}

# How a job is stopped and restarted: docs/internals/attempts.md.
struct Recovery $model $hasEmpty {
  # restart ahead of the queue, under a short lease; implies requeue
  expedite @0 :Bool $public $description("restart the job within seconds if one of its hosts is lost; implies requeue");
  # keep running when a host other than the first is lost
  noKill @1 :Bool $public
      $description("keep the job running if one of its hosts is lost, unless that is the job's first host");
  retries @2 :UInt32 $public $description("maximum number of times to restart the job after it fails");
  retryOn @3 :List(UInt32) $public $description("exit codes that cause a retry; if empty, any failure causes a retry");
  retryDelayS @4 :UInt32 $public $description("delay before the first retry, in seconds; doubles with each retry");
  retryMemoryPercent @5 :UInt32 $public
      $description("percentage of memory to add when the job is retried after running out of memory");
  graceS @6 :UInt32 $public $worker("grace periods") $json("none")
      $description("seconds between SIGTERM and SIGKILL; null or 0: the queue's setting, or 30 if the queue has none");
  progressTimeoutS @7 :UInt32 $public $json("none")
      $description("restart the job after this many seconds without a checkpoint or progress report; null or 0: "
                   "never");
  # set by the primary: the most memory per host that the submit filter accepted; 0: any
  retryMemoryLimitMb @8 :UInt64 $since("0.5") $public $anyDaemon $json("hidden");
}

# The parallel task that failed first in an attempt.
struct TaskFailure $model $hasEmpty {
  host @0 :Text $public;
  rank @1 :UInt32 $public;
  step @2 :UInt32 $public $description("number of the task's step within the job");
  exitCode @3 :Int32 $public;  # 128 + signal if a signal killed it
  exitSignal @4 :UInt32 $public;
}
# The sizes of the output files when an attempt started. Absent: the attempt truncated them, or its worker is older than 0.5.
struct OutputStart $model $hasEmpty {
  known @0 :Bool $public $json("hidden");
  stdoutBytes @1 :UInt64 $public;
  stderrBytes @2 :UInt64 $public;
}
# Hosts on which earlier attempts failed. A retry does not start on them before untilMs.
struct FailedLaunch $model {
  host @0 :Text $public;
  reason @1 :Text $public;
  reasonCode @2 :Code $public;
}
struct AvoidedHosts $model $hasEmpty {
  hosts @0 :Text $public;  # "n[1-3,7]"
  untilMs @1 :Int64 $public $description("time after which the job may start on these hosts again");
}

# The first host and the output files of the last attempt that started before the job returned to the queue.
struct EarlierOutput $model $hasEmpty {
  host @0 :Text $public;
  stdoutFile @1 :Text $public;
  stderrFile @2 :Text $public;
}

# All hosts of an attempt in a short form, for the prologs on hosts that get only a digest (submission/layout/job_hosts.h).
struct JobHosts $model $hasEmpty {
  count @0 :UInt32 $public;
  names @1 :Text $public;  # "n[1-3]"
  cpus @2 :Text $public;  # "8(x2),4"
  tasks @3 :Text $public;
  addresses @4 :Text $public;  # in the format of /etc/hosts, if a site's DNS may lack the names; else empty
}

# What a text stands for, as defined in model/codes. Earlier releases send only the text.
struct Code { name @0 :Text $public; arguments @1 :List(Text) $public; }

# How busy the GPUs of an attempt were, summed over all its hosts. In a Report: those of one host, in one interval.
struct GpuUsage $model $hasEmpty {
  startMs @0 :Int64 $public;  # the beginning of the first interval
  intervalS @1 :UInt32 $public;  # doubles when the lists would become too long
  busyMs @2 :List(UInt64) $public $description("per interval: the GPUs' time multiplied by their utilization");
  measuredMs @3 :List(UInt64) $public $description("per interval: the GPUs' time for which the utilization is known");
  peakMemoryMb @4 :UInt64 $public $description("most memory in use on any one GPU");
  # when any GPU was last seen working; 0: never
  lastBusyMs @5 :Int64 $public $description("time at which any of the GPUs was last seen working");
  # when the job was warned about idle GPUs; 0: it has no such warning
  warnedMs @6 :Int64 $public $description("time of the warning about idle GPUs; null if the job has none");
  idleS @7 :UInt32 $public $description("with such a warning: for how long all the GPUs have been idle, at least");
}

# One run of a job.
struct Attempt $model {
  number @0 :UInt32 $public;
  hosts @1 :Text $public
      $description("hosts of the attempt, such as \"n[1-3,7]\"; ends with ... if the list was truncated");
  hostCount @2 :UInt32 $public;
  cpus @3 :UInt32 $public
      $description("total number of CPUs on all of the attempt's hosts; the gpus and memory_mb fields are also "
                   "totals");
  gpus @4 :UInt32 $public;
  memoryMb @5 :UInt64 $public;
  startMs @6 :Int64 $public;  # 0: it never started
  endMs @7 :Int64 $public;
  state @8 :JobState $public;
  why @9 :Why $public;
  stop @10 :StopCause $public;
  reason @11 :Text $public;
  reasonCode @20 :Code $since("0.5") $public;
  lostHost @12 :Text $public;
  exitCode @13 :Int32 $public;
  exitSignal @14 :UInt32 $public;
  steps @15 :UInt32 $public;
  usage @16 :Usage $public $description("resource usage of the script and all steps");
  checkpointMs @17 :Int64 $public;  # its last checkpoint; 0: none
  firstFailure @18 :TaskFailure $since("0.5") $public $rare $json("none") $description("task that failed first");
  outputStart @19 :OutputStart $since("0.5") $public $rare $json("none")
      $description("sizes of the output files when the attempt started; null if it truncated them, or if they are "
                   "unknown");
  placedMs @22 :Int64 $since("0.5") $public $json("hidden");  # when it was given its hosts; 0: not known
  suspendedMs @21 :UInt64 $since("0.5") $public;  # see AttemptLog
  # its GPUs, in the order of its hosts; shorter than `gpus` if it was cut
  devices @23 :List(DeviceId) $since("0.5") $public $rare
      $description("the attempt's GPUs; has fewer entries than gpus if it was truncated");
  gpuUsage @24 :GpuUsage $since("0.5") $public $rare $json("none")
      $description("use of the attempt's GPUs on all its hosts");
  skippedIds @25 :UInt32 $since("0.8") $public $json("hidden");  # by how much its ID exceeds `number`
}
enum StopCause $model { none @0; cancelled @1; preempted @2; requeued @3; hostLost @4; hung @5; timeLimit @6; }

# A job's earlier attempts, and the details of its current one. A step has only checkpoint, leaseMs, stop and lostHost.
struct AttemptLog $model $hasEmpty $outOfLine {
  earlier @0 :List(Attempt) $public $json("hidden");  # the most recent ones, oldest first
  firstStartMs @1 :Int64 $public $json("hidden");  # of all earlier attempts, including those no longer listed
  usefulMs @2 :UInt64 $public $json("hidden");  # their run time up to their last checkpoints
  earlierCpuMs @3 :UInt64 $public $json("hidden");  # their CPU time
  retried @4 :UInt32 $public $description("number of retries used so far");
  checkpoint @5 :Text $description("path most recently recorded with xce checkpoint");
  checkpointAttempt @6 :UInt32 $public $json("hidden");
  checkpointMs @7 :Int64 $public;
  keptHosts @8 :Text $public $json("hidden");  # of a waiting expedited job: the healthy hosts of its last attempt
  # The current attempt, except avoided, expeditedMs, behindJob, adminTimeLimit, predecessor and earlierOutput:
  progressMs @9 :Int64 $public $description("time of the current attempt's last checkpoint or progress report");
  leaseMs @10 :UInt32 $public $json("hidden");  # its short lease; 0: none
  stop @11 :StopCause $public $description("why the controllers stopped, or are stopping, the current attempt");
  lostHost @12 :Text $public $description("first host that was lost during the current attempt");
  unfenced @13 :Bool $public $json("hidden");  # processes may remain on an unreachable host
  # of the script, while the job waits for its other hosts; pending: the script has not ended
  outcome @14 :JobState $public $json("hidden");
  outcomeWhy @15 :Why $public $json("hidden");
  outcomeReason @16 :Text $public $json("hidden");
  outcomeReasonCode @26 :Code $since("0.5") $public;
  outcomeMs @17 :Int64 $public $json("hidden");
  unconfirmed @18 :Bool $public $json("hidden");  # the script failed, and not all hosts have sent a heartbeat since
  usageHasSteps @19 :Bool $public $json("hidden");  # Job.usage includes steps; before 0.4 it had only the script's
  scriptUsage @20 :Usage $public $json("hidden");  # of the script alone, once it has ended; only with usageHasSteps
  firstFailure @21 :TaskFailure $since("0.5") $public $rare $json("none")
      $description("task that failed first in the current attempt");
  outputStart @22 :OutputStart $since("0.5") $public $rare $json("hidden");
  # the length of the attempt's finished pauses, which its time limit and its bill omit
  suspendedMs @27 :UInt64 $since("0.5") $public
      $description("length of the current attempt's finished pauses, by an administrator or for an expired lease");
  # when an administrator suspended it; 0: it is not paused
  pausedAtMs @28 :Int64 $since("0.5") $public $jsonName("suspend_ms")
      $description("time at which an administrator's current suspension began");
  resumedAtMs @29 :Int64 $since("0.5") $public $json("hidden");  # when an administrator's suspension was last lifted
  lentAtMs @30 :Int64 $since("0.5") $public $json("hidden");  # when it last began to lend CPUs
  # per allocation, the CPUs that other jobs may use; empty: none
  lentCpus @31 :List(UInt32) $since("0.5") $public $json("hidden");
  completingMs @34 :Int64 $since("0.5") $public $json("hidden");  # since when it only waits for epilogs; 0: it does not
  avoided @23 :AvoidedHosts $since("0.5") $public $rare $json("none")
      $description("hosts that the waiting job avoids because it failed there, or because they are another user's");
  # how long it has held hosts since it last waited for its turn in the queue
  expeditedMs @24 :UInt64 $since("0.5") $public $json("hidden");
  # it waits as if it had been submitted just after this job; 0: by its own ID
  behindJob @32 :UInt64 $since("0.5") $public $json("hidden");
  # an administrator chose its time limit, so its queue's maximum does not delay it
  adminTimeLimit @33 :Bool $since("0.5") $public $json("hidden");
  # when the attempt was restored from a backup; 0: it was not
  restoredMs @37 :Int64 $since("0.6") $public $json("hidden");
  restoredSignals @38 :UInt16 $since("0.6") $public $json("hidden");  # Job.signals in that backup
  # the job whose unfenced run it waits or waited for; 0: none
  predecessor @25 :UInt64 $since("0.5") $public $json("hidden");
  gpuUsage @35 :GpuUsage $since("0.5") $public $rare $json("none")
      $description("use of the current attempt's GPUs on all its hosts");
  earlierOutput @36 :EarlierOutput $since("0.6") $public $rare $json("none")
      $description("first host and output files of the last attempt that started before the job returned to the "
                   "queue");
  # only while it holds several hosts, of which one has a prolog or an epilog, or has a name that only XCE knows
  jobHosts @39 :JobHosts $since("0.6") $public $rare $json("hidden");
  # the lost hosts that were taken out of Job.allocs, and their positions in the allocation as it was placed, ascending
  droppedAllocs @40 :List(Alloc) $since("0.6") $public $rare $json("hidden");
  droppedPlaces @41 :List(UInt32) $since("0.6") $public $rare $json("hidden");
  # when the script's shepherd began to stop it; 0: it has not reported that. No outcome depends on the value
  stoppingMs @42 :Int64 $since("0.7") $public $json("hidden");
  # the length of a preemption's notice, in which only the steps have had SIGTERM; 0: there is none, or it is over
  noticeS @43 :UInt32 $since("0.7") $public $json("hidden");
  # the bits of JobOptions.mailEvents whose mail is still to be sent
  mailsDue @44 :UInt32 $since("0.8") $public $json("hidden");
  # the last of Job.signals, oldest first, which the worker has not confirmed (model/types/signals.h)
  pendingSignals @45 :List(UInt32) $since("0.8") $public $anyDaemon $rare $json("hidden");
  # the controllers have signalled, stopped or refused work of the attempt while its script may have been running
  disturbed @46 :Bool $since("0.8") $public $anyDaemon $json("hidden");
  # when the controllers ended the newest attempt without its script's result; 0: its outcome was observed
  assumedMs @47 :Int64 $since("0.8") $public $anyDaemon $json("hidden");
  # the allocation of that attempt, while the job waits for the next one
  assumedAllocs @48 :List(Alloc) $since("0.8") $public $anyDaemon $rare $json("hidden");
  # the part of suspendedMs in which its shepherd paused it for an expired lease
  leasePausedS @49 :UInt32 $since("0.8") $public $anyDaemon $json("hidden");
  # the hosts that could not start the job since it last ran, oldest first
  failedLaunches @50 :List(FailedLaunch) $since("0.8") $public $rare $json("hidden");
  # by how much Job.attempt exceeds the number that users see (model/types/attempt_numbers.h)
  skippedIds @51 :UInt32 $since("0.8") $public $anyDaemon $json("hidden");
  # of a restored attempt: the lost cluster may have run the job again, if its lease has expired
  mayBeReplaced @52 :Bool $since("0.8") $public $anyDaemon $json("hidden");
  port @53 :UInt16 $since("0.8") $public $anyDaemon $json("none")
      $description("with free_port: the current attempt's TCP port on its first host; null until it has started");
  # the billing weights that the current attempt pays, if those of its queue have changed since; empty: the queue's
  placedWeights @54 :Text $since("0.8") $public $anyDaemon $rare $json("hidden");
}

# What few jobs ask for.
struct JobOptions $model $hasEmpty $outOfLine {
  # processes that start together, over all hosts; 0: one a host
  tasks @0 :UInt32 $public $jsonName("ntasks") $jsonMax(1000000)
      $description("total number of parallel tasks; 0: one per host");
  # most on one host; 0: any
  tasksPerHost @1 :UInt32 $public $description("maximum number of tasks per host; 0: no limit");
  # most hosts; 0: of a job without tasks `nodes`, else any
  maxNodes @2 :UInt32 $public
      $description("maximum number of hosts. 0 means no maximum if ntasks is set. If ntasks is not set, 0 means the "
                   "same value as the nodes field");
  # MiB, instead of memoryMb; 0: see there
  memoryPerCpuMb @3 :UInt32 $public $description("memory per CPU in MiB, instead of memory_mb");
  allMemory @4 :Bool $public $description("request all memory of each host, instead of memory_mb");
  # of each task, beside `gres`, which is of each host
  taskGres @5 :List(Gres) $public $description("generic resources per task");
  # of its hosts: "intel&(ib|opa)"; "[rack1|rack2]": of all of them the same one
  features @6 :Text $public $jsonMax(4096) $description("required host features, such as \"intel&(ib|opa)\"");
  wantedHosts @7 :Text $public $jsonMax(4096) $description("hosts that must be included, such as \"n[1-3,7]\"");
  refusedHosts @8 :Text $public $jsonMax(4096) $description("hosts to exclude");  # these must not
  # of the whole cluster
  licenses @9 :List(Gres) $public $description("licenses that the job needs, such as {\"matlab\": 1}");
  qos @10 :Text $public;
  reservation @11 :Text $public $description("reservation to run in");  # starts only in what this one keeps
  # not before this time, since the epoch; 0: at once
  beginMs @12 :Int64 $public $json("none") $description("earliest start time; null: immediately");
  # over many hosts instead of few
  spread @13 :Bool $public $description("spread the tasks over as many hosts as possible");
  launch @14 :Launch $public
      $description("how to launch the job: \"program\" runs it once on the first host, \"tasks\" runs it once per "
                   "task, and \"hold\" only allocates resources");
  warnTo @15 :SignalTo $public $description("which processes receive warn_signal");  # who gets warnSignal
  # to its output files, which are emptied else
  append @16 :Bool $public $jsonName("append_output")
      $description("append to the output files instead of truncating them");
  # one of its dependencies is enough
  anyDependency @17 :Bool $public
      $description("start the job when any dependency is met, instead of waiting for all of them");
  deadDependency @18 :DeadDependency $public $description("what to do when a dependency can never be met");
  neverAgain @19 :Bool $public $description("forbid requeueing");  # nobody can requeue it
  # refuse it if no hosts of the cluster could ever run it
  mustFit @20 :Bool $public $description("reject the job at submission if the cluster's hosts could never run it");
  # its processes find SLURM_... variables, too
  slurm @21 :Bool $public $jsonName("slurm_variables") $description("also set the SLURM_* environment variables");
  # what a person typed, for lists
  command @22 :Text $jsonName("command_line") $jsonMax(4096) $description("command line that submitted the job");
  mail @23 :Text $public $jsonMax(1024)
      $description("email addresses to notify when the job ends, separated by commas");
  # URL, or the name of one, that is called at its end
  webhook @24 :Text $jsonMax(1024) $description("URL or name of a webhook to call when the job ends");
  # neither of them when it has completed
  notifyFailureOnly @25 :Bool $public $description("send mail and call the webhook only if the job fails");
  # as in a crontab, "0 3 * * 1-5": it starts then, and its end makes the job for the next time
  calendar @26 :Text $public $jsonMax(256)
      $description("cron schedule on which the job repeats, such as \"0 3 * * 1-5\"");
  # only administrators and the site's submit filter can set it
  adminComment @27 :Text $since("0.4") $public $jsonMax(4096)
      $description("comment set by an administrator or the site's submit filter");
  # the job is cancelled once it can no longer finish by this time; 0: none
  deadlineMs @28 :Int64 $since("0.4") $public $json("none")
      $description("deadline for the job to finish; the job is cancelled as soon as it cannot meet the deadline. "
                   "Null means no deadline");
  minTimeS @29 :UInt32 $since("0.4") $public
      $description("shortest acceptable time limit, in seconds; the job's time limit may be lowered this far to meet "
                   "its deadline or the queue's maximum");
  minCpus @30 :UInt32 $since("0.4") $public $description("minimum number of CPUs per host");
  tasksPerSocket @31 :UInt32 $since("0.4") $public $description("maximum number of tasks per socket; 0: no limit");
  minTmpMb @32 :UInt32 $since("0.4") $public $description("minimum size of /tmp on each host, in MiB");
  minSockets @33 :UInt32 $since("0.4") $public $description("minimum number of sockets per host");
  minCores @34 :UInt32 $since("0.4") $public $description("minimum number of cores per socket");
  minThreads @35 :UInt32 $since("0.4") $public $description("minimum number of threads per core");
  # used instead of `features` if such hosts are available
  preferredFeatures @36 :Text $since("0.4") $public $jsonMax(4096)
      $description("preferred host features. If hosts with these features are available, the job uses those hosts "
                   "and the features field is ignored");
  contiguous @37 :Bool $since("0.4") $public $description("use only hosts whose names are numbered consecutively");
  fillHosts @38 :Bool $since("0.4") $public
      $description("fill each host with tasks before using the next, instead of spreading tasks evenly");
  wholeHosts @39 :Bool $since("0.4") $public
      $description("if exclusive is set, also allocate all of each host's generic resources; memory_per_cpu_mb then "
                   "applies to every CPU of the host");
  resourceLimits @40 :Text $since("0.4") $public $jsonMax(4096)
      $description("soft resource limits of the job's processes, such as STACK=8388608,CORE=unlimited");
  loginEnvironment @41 :Bool $since("0.4") $public $worker("login environments")
      $description("add the variables that the user's login shell sets on the host");
  createOutputDirs @42 :Bool $since("0.4") $public
      $description("create missing directories of the output files; default: true if their paths have any");
  containerImage @43 :Text $since("0.4") $worker("containers") $jsonMax(4095)
      $description("container image to run in: a path on the host, or [REGISTRY#]IMAGE[:TAG]");
  # keep the container on the host under this name, or use the one kept there
  containerName @44 :Text $since("0.4") $worker("containers")
      $description("name under which the container is kept on the host; an existing container with this name is "
                   "reused");
  # SOURCE[:TARGET[:FLAGS]]
  containerMounts @45 :List(Text) $since("0.4") $description("bind mounts, each SOURCE[:TARGET[:ro]]");
  containerWorkdir @46 :Text $since("0.4") $jsonMax(4095) $description("working directory inside the container");
  # variables for which the job's value overrides the image's
  containerEnv @47 :List(Text) $since("0.4")
      $description("names of environment variables to take from the job even if the container image also sets them");
  containerMountHome @48 :Bool $since("0.4") $public $description("mount the user's home directory in the container");
  containerReadonly @49 :Bool $since("0.4") $public $description("make the container's file system read-only");
  containerRemapRoot @50 :Bool $since("0.4") $public $description("make the user appear as root inside the container");
  # variables of a sample sheet, whose rows are in env: see submission/sheet/sheet_rows.h
  sheetColumns @51 :List(Text) $since("0.5") $worker("sample sheets and rank variables")
      $description("variables that the job's sample sheet sets; derived from the sheet field of the submission");
  rankVariables @52 :Bool $since("0.5") $public $worker("sample sheets and rank variables")
      $description("also set RANK, LOCAL_RANK, WORLD_SIZE, LOCAL_WORLD_SIZE, MASTER_ADDR and MASTER_PORT");
  # maximum number of racks (leaf switches); 0: any
  maxRacks @53 :UInt32 $since("0.5") $public $scheduler("options about racks and segments")
      $description("maximum number of racks that the job's hosts may be in; 0: no limit");
  maxRacksWaitS @54 :UInt32 $since("0.5") $public $scheduler("options about racks and segments")
      $description("max_racks no longer applies after the job has waited this many seconds; 0: it always applies");
  segment @55 :UInt32 $since("0.5") $public $scheduler("options about racks and segments")
      $description("divide the hosts into groups of this size, each within one rack");
  spreadSegments @56 :Bool $since("0.5") $public $scheduler("options about racks and segments")
      $description("put each segment into a rack of its own");
  # all segments are in the smallest level of groups that can hold them
  consolidateSegments @57 :Bool $since("0.5") $public $scheduler("options about racks and segments")
      $description("keep all segments within the smallest group of racks");
  exclusiveRacks @58 :Bool $since("0.5") $public $scheduler("options about racks and segments")
      $description("do not share the job's racks with other jobs");
  # it starts in whichever of these has room; includes JobSpec.queue. Empty: only that
  queues @59 :List(Text) $since("0.5") $public $scheduler("jobs with several queues")
      $description("queues in which the job may start; it starts in whichever has room");
  outputColumns @60 :Bool $since("0.6") $public $worker("columns of a sample sheet in output file names")
      $description("%{NAME} in the names of the output files is replaced by the task's cell in that column of the "
                   "sample sheet; derived from the submission");
  # see model/fit/parts.h
  parts @61 :List(JobPart) $since("0.6") $public $scheduler("jobs with several parts")
      $description("groups of hosts with different resources, which start together; instead of nodes, cpus, "
                   "memory_mb, gres and features");
  heterogeneous @62 :Bool $since("0.6") $public $worker("heterogeneous jobs")
      $description("the parts have consecutive job IDs, and Slurm's commands show each part as a job");
  # later attempts empty the output files too; an older worker appends to them
  alwaysTruncate @63 :Bool $since("0.6") $public $anyDaemon $json("hidden");
  containerCreate @64 :Bool $since("0.6") $public $worker("containers with :create or :exec")
      $description("like NAME:create: fail if the named container exists already");
  containerExec @65 :Bool $since("0.6") $public $worker("containers with :create or :exec")
      $description("like NAME:exec: join the named container, and fail if it is not running in the job");
  containerNoExec @66 :Bool $since("0.6") $public $anyDaemon  # older workers never join one
      $description("like NAME:no_exec: use the named container's files, but never join it");
  containerEntrypoint @67 :Bool $since("0.6") $public $worker("entry points of containers")
      $description("pass the command to the container image's entry point");
  # set when the private image and name are removed from a copy of the job, as for the scheduler
  hidesContainer @68 :Bool $since("0.6") $public $anyDaemon $json("hidden");
  # `tasks` was given beside tasksPerHost, so it does not follow a change of the number of hosts
  tasksGiven @69 :Bool $since("0.7") $public $anyDaemon $json("hidden");
  # at most one entry; see model/fit/total_gpus.h
  totalGpus @70 :List(Gres) $since("0.7") $public $scheduler("a total of GPUs")
      $description("GPUs of the whole job, such as {\"gpu\": 6}, which the scheduler divides among its hosts");
  cpusPerGpu @71 :UInt32 $since("0.7") $public $scheduler("a total of GPUs")
      $description("with total_gpus: CPUs per GPU, instead of cpus");
  memoryPerGpuMb @72 :UInt32 $since("0.7") $public $scheduler("a total of GPUs")
      $description("with total_gpus: memory per GPU in MiB, instead of memory_mb");
  # the controllers have set `exclusive` and wholeHosts for Queue.exclusive
  exclusiveByQueue @73 :Bool $since("0.7") $public $anyDaemon $json("hidden");
  waitForHosts @74 :Bool $since("0.8") $public $anyDaemon
      $description("accept the job even if the cluster's present hosts could never run it");
  # bits of MailEvent (model/types/mail_events.h)
  mailEvents @75 :UInt32 $since("0.8") $public $scheduler("mail before a job's end")
      $description("when else to send mail, as a sum: 1 at the start, 2 at a requeue, 8, 16 and 32 at 50, 80 and 90 % of the time limit, 64 when a dependency can never be met; add 4 for no mail at the end, and 128 for mail about each task of an array");
  # The controllers set these two at admission, for their check at the job's start (site/start_rules.h).
  # an operator has admitted it although its owner has no access
  accessByOperator @76 :Bool $since("0.8") $public $anyDaemon $json("hidden");
  admittedGroups @77 :List(Text) $since("0.8") $anyDaemon $json("hidden");  # the owner's groups that its queues listed
  # The controllers set these two from the job's queue: its memory is not limited, and is not reserved
  softMemory @78 :Bool $since("0.8") $public $worker("queues that do not limit memory") $json("hidden");
  ignoreMemory @79 :Bool $since("0.8") $public $scheduler("queues that ignore memory") $json("hidden");
  snapshot @80 :Text $since("0.8") $anyDaemon $jsonMax(64)
      $description("ID of the uploaded snapshot of which the working directory is a copy");
  # sorted by key; see model/tags/tags.h
  tags @81 :List(Text) $since("0.8") $public $anyDaemon $json("pairs object")
      $description("tags by which jobs are grouped, such as {\"run\": \"rna7\"}; a job inherits those of the job that "
                   "submits it");
  freePort @82 :Bool $since("0.8") $public $worker("free ports")
      $description("choose a free TCP port on the job's first host, and set PORT to it");
  service @83 :Text $since("0.8") $public $anyDaemon
      $description("name of the service of which the job is a replica; set by the controllers");
  # A submission with definesService creates or updates the service with the job's name. No job has these four.
  definesService @84 :Bool $since("0.8") $anyDaemon $json("hidden");
  serviceReplicas @85 :UInt32 $since("0.8") $anyDaemon $json("hidden");  # 0: unchanged, or 1 for a new service
  serviceReadyPath @86 :Text $since("0.8") $anyDaemon $json("hidden");
  serviceUsers @87 :List(Text) $since("0.8") $anyDaemon $json("hidden");  # empty: unchanged
}

struct JobPart $model {
  nodes @0 :UInt32 $since("0.6") $public $anyDaemon $cxxDefault("1") $json("fromOne")
      $description("number of hosts; default 1");
  cpus @1 :UInt32 $since("0.6") $public $anyDaemon $cxxDefault("1") $json("fromOne")
      $description("CPUs per task, or per host if ntasks is not set; default 1");
  memoryMb @2 :UInt64 $since("0.6") $public $anyDaemon $jsonMax(0x1000000000000000)
      $description("memory per host, in MiB");
  gres @3 :List(Gres) $since("0.6") $public $anyDaemon $description("generic resources per host, such as {\"gpu\": 2}");
  features @4 :Text $since("0.6") $public $anyDaemon $jsonMax(256) $description("required host features");
  tasks @5 :UInt32 $since("0.6") $public $anyDaemon $jsonName("ntasks") $jsonMax(1000000)
      $description("number of tasks, which are divided evenly among the part's hosts; 0: one per host");
  memoryPerCpuMb @6 :UInt32 $since("0.6") $public $anyDaemon $description("memory per CPU in MiB, instead of memory_mb");
  minCpus @7 :UInt32 $since("0.6") $public $anyDaemon $description("minimum number of CPUs per host");
  taskGres @8 :List(Gres) $since("0.6") $public $anyDaemon $description("generic resources per task");
  wantedHosts @9 :Text $since("0.6") $public $anyDaemon $jsonMax(256)
      $description("all of the part's hosts, such as \"n[1-3,7]\"; empty: any");
  queue @10 :Text $since("0.6") $public $anyDaemon $jsonMax(255)
      $description("queue whose hosts the part uses; default: the job's queue");
  name @11 :Text $since("0.6") $public $anyDaemon $jsonMax(256) $description("name of the part; default: the job's name");
}
enum Launch $model {
  program @0;                 # script or args, once, on the first host
  tasks @1;                   # args, as all tasks of its hosts
  hold @2;                    # nothing: it holds its hosts for a command elsewhere
}
enum SignalTo $model { all @0; script @1; steps @2; }
enum DeadDependency $model {         # a dependency can never be met
  cluster @0;                 # as the scheduler is set
  end @1;                     # end the job
  wait @2;                    # for ever
}

# A command that runs inside the allocation of a running job: a job of its own that is started at once and ends with that job.
struct Step $model {
  # whose allocation; 0: no step
  jobId @0 :UInt64 $public $cxxName("job") $json("none") $jsonName("step_of")
      $description("run as a step of this running job, sharing its resources; null: not a step");
  # of a request: where, one step a host; "*": on each of the job's; empty: on its first. Of a job: all hosts of the job
  # that it belongs to
  hosts @1 :List(Text) $public $jsonName("step_hosts")
      $description("hosts to run the step on. They must be allocated to the parent job (step_of). Use \"*\" for all "
                   "of that job's hosts. By default, the step runs on that job's first host");
  attempt @2 :UInt32 $public $json("hidden");  # of that job; this and the next two are the controllers' to fill in
  arrayId @3 :UInt64 $public $json("hidden");  # that job's array and index
  arrayIndex @4 :UInt32 $public $json("hidden");
  # of this step among the job's: the 2 of 17.2. The controllers' to fill in
  number @5 :UInt32 $since("0.3") $public $jsonName("step_number") $description("number of the step within its job");
  # on each of `hosts`, in their order; of a job 0 on those that the step leaves out. Empty: one, on the record's own
  # host
  tasks @6 :List(UInt32) $since("0.3") $public $jsonName("step_tasks")
      $description("number of tasks on each of step_hosts; default: one each");
  share @7 :StepShare $since("0.3") $public $jsonName("step_share")
      $description("which of the job's CPUs the step reserves. With \"none\", the step shares CPUs with other steps. "
                   "With \"exact\", it waits for and reserves the CPUs that it needs. With \"whole\", it waits for "
                   "and reserves all of the job's CPUs");
  # ranks are dealt round the hosts, one at a time
  cyclic @8 :Bool $since("0.3") $public $jsonName("step_cyclic") $description("assign ranks to hosts round-robin");
  gpus @9 :List(UInt32) $since("0.4") $public $jsonName("step_gpus")
      $description("number of GPUs on each host, in the same order as step_tasks; if empty, the step shares all of "
                   "the job's GPUs");
  gpuType @10 :Text $since("0.4") $public $jsonName("step_gpu_type")
      $description("type of the step's GPUs, such as h100; empty: any");
  memoryMb @11 :List(UInt32) $since("0.4") $public $jsonName("step_memory_mb")
      $description("memory in MiB that the step reserves on each host, listed in the same order as step_tasks; if "
                   "empty, no memory is reserved");
  movable @12 :Bool $since("0.4") $public $jsonName("step_movable")
      $description("allow a waiting step to move to other hosts of the job that have free resources");
  # its environment replaces that of the job instead of adding to it
  ownEnvironment @13 :Bool $since("0.4") $public $jsonName("step_own_environment")
      $description("if true, the step gets only the variables in env; otherwise they are added to the job's "
                   "environment");
  # Instead of hosts, and of tasks, gpus and memoryMb, in larger jobs (model/types/packed_step.h). The controllers' to fill in
  packedHosts @14 :Text $since("0.5") $public $anyDaemon $rare $json("hidden");
  packedCounts @15 :Text $since("0.5") $public $anyDaemon $rare $json("hidden");
  # of a step that runs several programs: the hosts of each, such as "n[1-3]" (submission/hetjob/step_parts.h)
  partHosts @16 :List(Text) $since("0.6") $public $worker("heterogeneous steps") $rare $json("hidden");
  # JobHosts.addresses of its job. The controllers fill it in
  hostAddresses @17 :Text $since("0.6") $public $anyDaemon $rare $json("hidden");
  # the time limit that it asked for, which a change of its job's limit keeps; 0: none. The controllers fill it in
  ownTimeLimitS @18 :UInt32 $since("0.6") $public $anyDaemon $json("hidden");
  # of a request: refuse the step if it cannot start at once, and name the free CPUs. It is not stored
  neverWaits @19 :Bool $since("0.8") $public $anyDaemon $json("hidden");
  # AttemptLog.skippedIds of its job. The controllers fill it in
  skippedIds @20 :UInt32 $since("0.8") $public $anyDaemon $json("hidden");
}
enum StepShare $model {              # of the job's CPUs on its host
  none @0;                    # it shares them with all other steps, and starts at once
  exact @1;                   # as many as its tasks ask for, for itself: it waits until they are free
  whole @2;                   # all of them: it waits until no other step has a share
}

struct Dependency $model {
  kind @0 :DependencyKind $public $cxxDefault("afterAny") $description("condition under which the dependency is met");
  jobId @1 :UInt64 $public $cxxName("job") $json("none") $jsonName("job_id")
      $description("job to wait for; null for singleton");
  delayS @2 :UInt32 $since("0.3") $public;  # seconds later
  oneTask @3 :Bool $since("0.4") $public
      $description("if job_id refers to a job array, wait only for the array's first task");
}
enum DependencyKind $model {
  after @0; afterOk @1; afterNotOk @2; afterAny @3; singleton @4;
  afterCorr @5 $since("0.3");               # each task of an array after the task of the same index, if that one went well
}

enum JobState $model {
  pending @0; held @1; starting @2; running @3; suspended @4;
  completed @5; failed @6; killed @7; timeout @8; lost @9;
}
enum Desired $model { run @0; suspend @1; kill @2; }

struct Alloc $model {
  host @0 :Text $public;
  cpus @1 :UInt32 $public;
  memoryMb @2 :UInt64 $public;
  gres @3 :List(Gres) $public;
  tasks @4 :UInt32 $since("0.3") $public;  # 0: one
  # the job's own channel in /dev/nvidia-caps-imex-channels; 0: none
  imexChannel @5 :UInt32 $since("0.5") $public $json("none")
      $description("the job's IMEX channel; null if it has none");
  location @6 :Text $since("0.5") $public $rare;  # of the host, when the job was placed
}

struct Usage $model $hasEmpty {
  cpuMs @0 :UInt64 $public;
  peakMemoryKb @1 :UInt64 $public;
  wallMs @2 :UInt64 $public;
  userCpuMs @3 :UInt64 $since("0.6") $public $description("the part of cpu_ms in user mode; 0 if unknown");
  systemCpuMs @4 :UInt64 $since("0.6") $public $description("the part of cpu_ms in the kernel; 0 if unknown");
  peakTaskMemoryKb @5 :UInt64 $since("0.6") $public
      $description("peak memory of the largest task, if a step has several on its host; otherwise 0");
}

enum DeletedPart $model {
  nothing @0;
  environment @1;
  body @2;
}
struct Job $model $outOfLine {
  id @0 :UInt64 $public;
  arrayId @1 :UInt64 $public $json("none")
      $description("ID of the job's array; null if the job is not in an array");
  arrayIndex @2 :UInt32 $public $json("mayBeNull");
  spec @3 :JobSpec $public $ownCodec;  # script, args and env only where asked for
  state @4 :JobState $public;
  # what its owner wants of a running job
  desired @5 :Desired $public $description("requested state: run, suspend or kill");
  adminHold @24 :Bool $public
      $description("whether an administrator has held the job, so that its owner cannot release it");
  killSignal @18 :UInt32 $public $cxxType("uint8_t")
      $description("signal used to kill the job; 0 means SIGTERM followed by SIGKILL");
  # the ID of its newest dispatch; 0: never dispatched. Users get a count instead (model/types/attempt_numbers.h)
  attempt @6 :UInt32 $public $description("number of the newest attempt, as in XCE_ATTEMPT; 0 before the first");
  # attempts of which a start was reported (more than one only for requeued jobs)
  starts @17 :UInt32 $public $cxxType("uint16_t");
  allocs @7 :List(Alloc) $public $cxxType("Allocation") $jsonName("allocations")
      $description("resources allocated on each host");
  # why it is pending, or how it ended
  reason @8 :Text $public $description("explanation of the job's state");
  reasonCode @38 :Code $since("0.5") $public;
  submitMs @9 :Int64 $public;  # wall clock of the primary, milliseconds since the epoch; so are all times
  eligibleMs @16 :Int64 $public;
  startMs @10 :Int64 $public;
  endMs @11 :Int64 $public;
  exitCode @12 :Int32 $public $json("mayBeNull")
      $description("exit code, or 128 plus the signal number if a signal killed the job; null if the job has not "
                   "ended or never ran");
  exitSignal @13 :UInt32 $public $cxxType("uint8_t") $json("mayBeNull");
  usage @14 :Usage $public $rare;
  stdoutFile @19 :Text $public $rare;  # as opened by the worker
  stderrFile @20 :Text $public $rare;  # as opened by the worker
  modifyIndex @15 :UInt64 $public $description("number that increases when the job changes (a Raft log index)");
  # of a pending job, by the scheduler's newest plan; 0: unknown. Not replicated: the primary adds it
  estimatedStartMs @21 :Int64 $public $description("estimated start time of a pending job; null if unknown");
  # more than 1: this record stands for this many tasks of an array, with the ids from `id` on, that wait or ended without
  # having started. It replaces what was known of these ids
  tasks @22 :UInt32 $public $cxxDefault("1") $ownCodec;
  # of those tasks, in the order of their ids; pushes and lists carry the first few ranges
  indices @23 :List(IndexRange) $public $cxxType("Rare<TaskIndices>") $ownCodec;
  # it waits, or ended as it did. Of a running job held, ...: when it waits again
  why @25 :Why $since("0.3") $public $description("category of reason; reason_code is more specific");
  # uid of who killed it, and one more; 0: nobody did
  endedBy @26 :UInt32 $since("0.3") $public $json("none")
      $description("UID of the user who killed the job, plus 1 (so root is 1); null if the job was not killed");
  # counts only those sent to the current attempt
  signals @27 :UInt32 $since("0.3") $public $cxxType("uint16_t")
      $description("number of signals sent to the job since it started");
  signal @28 :UInt32 $since("0.3") $public $cxxType("uint8_t") $description("last signal sent to the job");
  signalTo @29 :SignalTo $since("0.3") $public;  # who gets it
  # also the number of the next step
  steps @30 :UInt32 $since("0.3") $public $description("number of steps started so far");
  attempts @31 :AttemptLog $since("0.4") $public $rare;
  # rises with each change that invalidates a scheduler's decision about it
  version @32 :UInt32 $since("0.5") $public $json("hidden");
  # held until its owner releases it; of a running job: once it waits again
  userHold @33 :Bool $since("0.5") $public $description("whether the job is held until its owner releases it");
  adminSuspend @34 :Bool $since("0.5") $public $description("whether an administrator has suspended the job");
  adminKill @35 :Bool $since("0.5") $public
      $description("whether an administrator has killed the job, so that its owner cannot requeue it");
  # HELD until the steps of its last attempt, or an unfenced predecessor, have ended
  awaitsEarlierRun @36 :Bool $since("0.5") $public
      $description("whether the job waits until an earlier run is known to have stopped");
  # when its newest attempt was given hosts; 0: not known
  placedMs @37 :Int64 $since("0.5") $public $description("time at which the current attempt was given its hosts");
  # These four are for the replay of logs before 0.8 (controller/state/compat/meanings.h)
  compatibility @39 :Compatibility $since("0.6") $public $json("hidden");
  slurmRules @40 :Bool $since("0.6") $public $json("hidden");  # it follows Slurm where that differs from 0.4
  behindOthers @41 :Bool $since("0.6") $public $json("hidden");  # with Why.resources: Slurm's reason is Priority
  keptMeanings @42 :UInt32 $since("0.7") $public $cxxType("uint8_t") $json("hidden");
  # the script's shepherd decides whether the current attempt was stopped (e2e/sim/verdict/README.md)
  byVerdict @43 :Bool $since("0.7") $public $json("hidden");
  # restores since its newest attempt was placed. The number of the next one skips ahead (model/types/attempt_numbers.h)
  restores @44 :UInt32 $since("0.8") $public $anyDaemon $cxxType("uint8_t") $json("hidden");
  # its tasks' IDs begin after arrayId. Otherwise the first task has that ID, as before 0.8
  ownArrayId @45 :Bool $since("0.8") $public $json("hidden");
  deleted @46 :DeletedPart $since("0.8") $public
      $description("what the history has deleted of an archived job: nothing, its environment, or its whole body "
                   "(script, arguments and environment)");
}

# In data from before 0.8: the release whose meanings a cluster had.
enum BaseRelease $model {
  unset @0; release04 @1 $cxxName("k04"); release05 @2 $cxxName("k05"); release06 @3 $cxxName("k06");
}

# Likewise, where 0.4 and 0.5 disagreed.
enum Compatibility $model { unset @0; release04 @1 $cxxName("k04"); release05 @2 $cxxName("k05"); }

# Why a job waits, why it ended, or why a request was refused.
enum Why $model {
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
struct IndexRange $model {
  first @0 :UInt32 $public;
  count @1 :UInt32 $public;
  step @2 :UInt32 $public $cxxDefault("1");
}

# the first attempt that an outage ended
struct LaunchEvidence $model {
  jobId @0 :UInt64 $cxxName("job");
  uid @1 :UInt32;
  startedOn @2 :Text;
  cause @3 :Text;  # the code of FailedLaunch.reason
}
struct HostLoss $model {
  timeMs @0 :Int64;
  jobId @1 :UInt64 $cxxName("job") $jsonName("job_id");
  attempt @2 :UInt32;
}
# A script or step that was ended without proof that its processes have stopped.
struct UnfencedRun $model {
  jobId @0 :UInt64 $cxxName("job");
  attempt @1 :UInt32;
  stepId @2 :UInt64 $cxxName("step");  # 0: the job's script
  nameHash @3 :UInt64;  # of the job's user and name, for singleton dependencies
}
enum RebootPhase $model {
  none @0;
  waiting @1;                # for the host's jobs to end, or for its turn
  issued @2;                 # its worker has the order, and may be silent
  checking @3;               # it has booted, but its worker still reports a fault
  failed @4;                 # it stays out of service until an administrator acts
}
enum AfterReboot $model { keep @0; resume @1; drain @2; }   # what happens to Host.drained
struct HostReboot $model {
  phase @0 :RebootPhase;
  reason @1 :Text;
  user @2 :Text;  # who requested it
  uid @3 :UInt32;
  requestedMs @4 :Int64;
  issuedMs @5 :Int64;
  order @6 :UInt64 $json("hidden");  # the log index at which it was issued
  # this and the next three: as in HostCtrl, with the defaults filled in
  atOnce @7 :UInt32 $description("the host waits while this many hosts are rebooting or have failed to");
  timeoutS @8 :UInt32 $description("seconds after issued_time by which the host must be healthy again");
  keepScheduling @9 :Bool $description("whether jobs may start on the host while it waits");
  after @10 :AfterReboot $description("whether the reboot keeps an earlier drain, ends it, or drains the host");
  failure @11 :Text;
  failureCode @12 :Code;
}
enum HostState $model { up @0; drained @1; unreachable @2; gone @3; }
struct CompletingJob $model {
  jobId @0 :UInt64 $cxxName("job");
  cpus @1 :UInt32;  # that it holds on this host
  awaited @2 :Bool;  # it waits for this host's epilog
}
# What a whole machine is using, whether for jobs or not, as its worker last measured it.
struct HostLoad $model {
  cpuPercent @0 :UInt32 $description("busy share of all the machine's CPUs, from 0 to 100");
  usedMemoryMb @1 :UInt64 $description("memory in use, in MiB, without caches that the kernel can drop");
  # 0: nothing was measured
  totalMemoryMb @2 :UInt64 $description("the machine's memory in MiB, including what jobs cannot request");
  loadAveragePercent @3 :UInt32 $since("0.6") $description("the load average over one minute, times 100");
  bootMs @4 :Int64 $since("0.6") $description("time at which the machine booted");
}

struct Host $model $outOfLine {
  attrs @0 :HostAttrs;
  state @1 :HostState;
  drained @11 :Bool $description("whether an administrator has stopped new jobs from starting on this host");
  drainReason @2 :Text;
  drainReasonCode @18 :Code $since("0.5");
  usedCpus @3 :UInt32;
  usedMemoryMb @4 :UInt64;
  usedGres @10 :List(Gres);
  runningJobs @5 :UInt32;  # jobs that hold an allocation here
  joinedMs @6 :Int64;
  instance @8 :UInt64 $json("hidden");  # random per start of its worker daemon
  outboxApplied @7 :UInt64 $json("hidden");  # reports up to here are applied
  # its jobs with requeue may run so long after a hello of its worker; 0: for ever
  leaseMs @12 :UInt32
      $description("if this host loses contact with the primary controller, jobs that can restart are paused after this "
                   "many milliseconds; 0: never");
  modifyIndex @9 :UInt64;
  shortLeaseMs @13 :UInt32 $since("0.4")
      $description("if this host loses contact with the primary controller, jobs with the expedite option keep "
                   "running for this many milliseconds; 0: the host does not support expedite");
  drainAfter @14 :UInt32 $since("0.4")
      $description("the host is drained after this many outages within 24 hours; 0: never");
  unreachableMs @15 :Int64 $since("0.4");  # when it became unreachable; 0: it is reachable
  # recent outages that ended an attempt, oldest first
  losses @16 :List(HostLoss) $since("0.4") $description("recent outages of this host that interrupted a job");
  completing @23 :List(CompletingJob) $since("0.5") $json("hidden");  # those of runningJobs that only wait for epilogs
  # what the controllers have given up there, and may still be running
  unfenced @17 :List(UnfencedRun) $since("0.5") $json("hidden");
  drainedBy @19 :Text $since("0.5") $description("user who took the host out of service; empty for an automatic drain");
  drainedByUid @20 :UInt32 $since("0.5");
  drainedMs @21 :Int64 $since("0.5")
      $description("when the host was taken out of service; null if unknown or in service");
  reboot @22 :HostReboot $since("0.5") $rare $json("none")
      $description("planned reboot of this host; null if there is none");
  # "spine1/rack7", whose last part is the rack: from attrs.ownLocation, Topology or the NVLink domain
  location @24 :Text $since("0.5") $description("place in the network, such as spine1/rack7; empty if unknown");
  # absent: no pool has started it
  instanceOfPool @25 :Instance $since("0.5") $rare $json("none")
      $description("null unless a pool has started or adopted this host. While the phase is starting or stopping, "
                   "the host's state is GONE, which is then not an outage");
  # absent: unknown. Not replicated: the primary adds it to workerList
  load @26 :HostLoad $since("0.6") $rare $json("none")
      $description("what the whole machine is using, measured by its worker every few seconds; null in events, and "
                   "if the worker is unreachable or does not report it");
  joinedTerm @27 :UInt64 $since("0.7") $json("hidden");  # Join.term of its worker's last join
  # from Configuration.hostWeights; 0: it has the default weight
  weight @28 :UInt32 $since("0.7") $json("none")
      $description("jobs prefer hosts with a lower weight; null: the default, which is 1");
  # The next three are explained in controller/state/operations/jobs/attempts/failing_hosts.h.
  lastLaunchFailed @29 :Bool $since("0.8") $json("hidden");
  launchEvidence @30 :List(LaunchEvidence) $since("0.8") $rare $json("hidden");
  launchDrainEndMs @31 :Int64 $since("0.8") $json("hidden");  # 0: it is not drained for that evidence
}

# Hosts that a provider starts and stops: docs/internals/pools.md.
struct Pool $model {
  name @0 :Text;
  provider @1 :Text
      $description("program that starts and stops the hosts: scripts, ipmi, ec2, slurm, another installed provider,"
                   " or an absolute path");
  # KEY=VALUE, for the provider
  settings @2 :List(Text) $json("pairs object")
      $description("settings for the provider, which all users can read");
  hosts @3 :Text $description("names of the hosts instead of NAME-1 to NAME-MAX");
  cpus @4 :UInt32 $description("CPUs per host");  # of each host, as are the next three
  memoryMb @5 :UInt64 $description("memory per host");
  gres @6 :List(Gres) $description("generic resources per host");
  features @7 :List(Text) $description("features of each host");
  minHosts @8 :UInt32 $description("number of hosts that run even without work");
  maxHosts @9 :UInt32 $description("maximum number of hosts, including those that are starting or stopping");
  spares @10 :UInt32 $description("number of idle hosts that are kept ready");
  # a host is stopped after it has been idle this long; 0: default, as for the next three
  idleS @11 :UInt32 $json("none")
      $description("stop a host that has been idle this long (default: 10 minutes)");
  joinTimeoutS @12 :UInt32 $json("none")
      $description("stop a host that has not joined, or is unreachable, for this long (default: 10 minutes)");
  providerTimeoutS @13 :UInt32 $json("none")
      $description("time limit of one call of the provider (default: 1 minute)");
  # the longest time after a start for which the provider's list may omit an instance
  listDelayS @14 :UInt32 $json("none")
      $description("longest time until the provider lists an instance that it has started (default: 1 minute)");
  # per host and hour, in millionths of the site's currency
  priceMicros @15 :UInt64 $json("micros") $jsonName("price")
      $description("price per host and hour, with at most six decimal places; cheaper pools are used first");
  status @16 :PoolStatus $json("readOnly") $description("maintained by the controllers; ignored in a request");
  dailyLimitMicros @17 :UInt64 $since("0.6") $scheduler("spending limits") $json("micros") $jsonName("daily_limit")
      $description("the most that the hosts may cost per day in UTC; at that point the pool stops them and their jobs");
  monthlyLimitMicros @18 :UInt64 $since("0.6") $scheduler("spending limits") $json("micros") $jsonName("monthly_limit")
      $description("the same per month");
}
struct PoolStatus $model {
  # distinguishes the pool from all others, also in other clusters
  id @0 :UInt64 $json("digits") $description("ID of the pool: a 64-bit number, written as a decimal string");
  hosts @1 :UInt32 $description("number of hosts in any phase");
  # those with an Instance.startedMs
  billedHosts @2 :UInt32 $description("number of hosts whose start is confirmed; these cost money");
  # the next two are the totals up to this time
  countedMs @3 :Int64 $description("time up to which host_ms and cost are counted");
  hostMs @4 :UInt64 $description("total time of all hosts since the pool was added, in milliseconds");
  costMicros @5 :UInt64 $json("micros") $jsonName("cost") $description("total cost since the pool was added");
  # instances that the provider has confirmed
  started @6 :UInt64 $description("number of hosts started or adopted since the pool was added");
  failures @7 :UInt32 $description("rounds of failed starts since a host last joined");
  retryMs @8 :Int64 $description("end of the latest back-off; no host is started before this time");
  error @9 :Text $description("latest failure; empty if there was none since the last success");
  errorCode @10 :Code;
  failedHosts @11 :List(Text) $description("hosts whose last start failed, oldest first; they are tried last");
  dayCostMicros @12 :UInt64 $since("0.6") $json("micros") $jsonName("day_cost")
      $description("the part of the cost that falls on the day of counted_time, in UTC");
  monthCostMicros @13 :UInt64 $since("0.6") $json("micros") $jsonName("month_cost")
      $description("the same for the month");
  exhaustedMs @14 :Int64 $since("0.6")
      $description("end of the latest day or month in which the pool stopped its hosts for a spending limit");
}
# A starting or stopping host has the state `gone`, so that earlier releases give it no work.
enum InstancePhase $model {
  none @0;
  starting @1;                  # the provider may have been asked for it, and its worker has not joined
  running @2;
  draining @3;                  # it is stopped as soon as its jobs have ended
  stopping @4;                  # until the provider confirms that it is gone
}
struct Instance $model {
  phase @0 :InstancePhase $description("starting, running, draining (stops when its jobs have ended) or stopping");
  pool @1 :Text $description("name of the pool");
  # never used twice; the provider labels the instance with it
  key @2 :Text $description("identifies this start of the host; it is never used again");
  providerId @3 :Text $description("the provider's name for the instance; empty if it is unknown");
  requestedMs @4 :Int64 $description("when the pool decided to start the host");
  # when the provider or the worker confirmed the start; 0: neither has
  startedMs @5 :Int64 $description("when the start was confirmed and the cost began; null until then");
  idleMs @6 :Int64 $description("since when the host has had no job; null if it has one or has not joined");
  # the multi-host job for which it was started; 0: none, or it has run a job since
  forJob @7 :UInt64 $json("none") $description("multi-host job for which the host was started; null if none");
  # digest of the key with which it first joined; "-": with its own certificate; empty: it has not
  hostKey @8 :Text $json("hidden");
  # it is draining because of a spot or maintenance notice
  noticed @9 :Bool $description("whether the host has a spot or maintenance notice");
  reason @10 :Text $description("why the host is draining or stopping");
  reasonCode @11 :Code;
  ownerJob @12 :UInt64 $since("0.6") $json("none")
      $description("job that pays for the host: the one for which it was started, or one that has since taken its "
                   "place there; null if the host is a spare");
  ownerUser @13 :Text $since("0.6") $description("user of that job");
  ownerAccount @14 :Text $since("0.6") $description("account of that job");
  ownerQueue @15 :Text $since("0.6") $description("queue of that job");
  ownerQos @16 :Text $since("0.6") $description("QOS of that job");
  # what that job was to take of the host, until the host gets its first job or the pool gives it up; then empty
  plannedShare @17 :List(Alloc) $since("0.6") $json("hidden");
}
enum InstanceAction $model {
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
  release @13 $since("0.6");    # the pool keeps an idle host for itself, so its owner stops paying
  exhaust @14 $since("0.6");    # the pool is about to reach a spending limit: drain its hosts, and stop their jobs
}
struct InstanceChange $model {
  action @0 :InstanceAction;
  host @1 :Text;
  pool @2 :Text;  # of start, adopt, stray, error and exhaust
  key @3 :Text $json("hidden");  # of the scheduler's changes; only the scheduler sends these
  providerId @4 :Text $json("hidden");  # of started and stray
  forJob @5 :UInt64 $json("hidden");  # of start
  providerHash @6 :UInt64 $json("hidden");  # of start and stray: of the provider's settings that the scheduler knows
  reason @7 :Text $jsonMax(1024);
  reasonCode @8 :Code;
  ownerJob @9 :UInt64 $since("0.6") $json("hidden");  # of start: the job that needs the host; 0: it is a spare
  graceS @10 :UInt32 $since("0.6") $json("hidden");  # of exhaust: the time that the jobs are meant to have; 0: kill them
  plannedShare @11 :List(Alloc) $since("0.6") $json("hidden");  # with ownerJob: its one allocation on the host
}
# The scheduler gets the body `dispatched`, with one status per item. Others send one item and the epoch 0.
struct PoolCtrl $model $cxxName("PoolControl") {
  epoch @0 :UInt64;
  items @1 :List(InstanceChange);
}

struct Queue $model $outOfLine {
  name @0 :Text;
  priority @1 :Int32 $description("jobs in a queue with a higher value start first");
  defaultTimeS @2 :UInt32 $json("none") $description("default time limit of a job");
  # 0: any
  maxTimeS @3 :UInt32 $json("none") $description("longest time limit that a job may ask for");
  maxRunning @11 :UInt32 $json("none") $description("maximum number of running jobs");
  maxRunningPerUser @9 :UInt32 $json("none")
      $description("maximum number of running jobs per user");
  open @4 :Bool $cxxDefault("true") $description("whether the queue accepts submissions");  # takes submissions
  active @5 :Bool $cxxDefault("true") $description("whether the queue starts jobs");
  isDefault @10 :Bool $jsonName("default") $description("marks the default queue");
  pending @6 :UInt32 $cxxType("uint64_t");  # tasks of arrays count each
  running @7 :UInt32;
  modifyIndex @8 :UInt64;
  allowedUsers @12 :List(Text)
      $description("users who may submit, in addition to the allowed groups");
  allowedGroups @13 :List(Text)
      $description("groups whose members may submit, in addition to the allowed users");
  # waiting jobs; more submissions are refused; 0: any
  maxPendingPerUser @14 :UInt32 $json("none")
      $description("maximum number of pending jobs per user");
  # that a user's running jobs of this queue hold; 0: any
  maxCpusPerUser @15 :UInt32 $json("none") $description("maximum number of CPUs in use per user");
  preemptible @16 :Bool
      $description("whether running jobs are requeued when a higher-priority queue needs their hosts");
  hosts @17 :Text $since("0.3") $description("hosts that run the queue's jobs");
  # of jobs that ask for no memory; 0: none
  defaultMemoryPerCpuMb @18 :UInt32 $since("0.3") $json("none")
      $description("default memory per CPU");
  maxNodes @19 :UInt32 $since("0.3") $json("none") $description("maximum number of hosts per job");
  # none: all
  allowedAccounts @20 :List(Text) $since("0.3") $description("accounts that may use the queue");
  allowedQos @21 :List(Text) $since("0.3") $description("QOS that the queue's jobs may use");
  deniedAccounts @22 :List(Text) $since("0.4")
      $description("accounts that may not use the queue, with their sub-accounts");
  deniedQos @23 :List(Text) $since("0.4") $description("QOS that the queue's jobs may not use");
  allowSubAccounts @24 :Bool $since("0.4")
      $description("whether the allowed accounts include their sub-accounts");
  limitsQos @26 :Text $since("0.4") $description("QOS whose limits and budgets apply to all jobs in the queue");
  billingWeights @25 :Text $since("0.4")
      $description("cost of each resource for billing (default: only CPUs), such as cpu=1,mem=0.25G,gres/gpu=8");
  requeue @27 :Bool $since("0.4")
      $description("whether batch jobs restart by default when a host is lost; if unset, only those of sbatch do");
  graceS @28 :UInt32 $since("0.4") $json("none")
      $description("time between SIGTERM and SIGKILL (default: 30 seconds); a job may ask for less, but not more");
  idleGpuWarnS @29 :UInt32 $since("0.5") $anyDaemon $json("none")
      $description("warn a job when all its GPUs have been idle this long");
  # it is ended then; 0: never
  idleGpuEndS @30 :UInt32 $since("0.5") $anyDaemon $json("none")
      $description("end a job when all its GPUs have been idle this long");
  # its jobs cannot be preempted before they have run this long
  minRunS @31 :UInt32 $since("0.5") $scheduler("minimum run times")
      $description("do not preempt a job before it has run this long");
  # for weighted priorities, as Slurm's PriorityJobFactor
  priorityFactor @32 :UInt32 $since("0.5") $scheduler("a queue's priority factor")
      $description("the queue's part in weighted priorities, relative to the other queues");
  # Only srun reads these two.
  killOnBadExit @33 :Bool $since("0.6") $anyDaemon
      $description("whether srun stops all tasks when one fails, unless it has --kill-on-bad-exit=0");
  waitTimeS @34 :UInt32 $since("0.6") $anyDaemon $json("none")
      $description("default of srun --wait: stop the other tasks this long after the first has ended");
  preemptNoticeS @35 :UInt32 $since("0.7") $anyDaemon $json("none")
      $description("time between SIGTERM for a preempted job's steps and the stop of its script");
  maxMemoryPerCpuMb @36 :UInt32 $since("0.7") $anyDaemon $json("none")
      $description("maximum memory per CPU; a job that asks for more gets more CPUs");
  exclusive @37 :Bool $since("0.7") $anyDaemon $description("whether each job gets whole hosts");
  # for the replay of logs of 0.7 (controller/state/compat/grace_time.h)
  graceTimeIsNotice @38 :Bool $since("0.7") $anyDaemon $json("hidden");
  # It is one setting with requeue, and shares its bit in QueueCtrl.mask.
  noRequeue @39 :Bool $since("0.8") $anyDaemon
      $description("whether jobs of sbatch get --no-requeue by default; set together with requeue");
  softMemory @40 :Bool $since("0.8") $anyDaemon
      $description("whether jobs may use more memory than is reserved for them");
  ignoreMemory @41 :Bool $since("0.8") $anyDaemon
      $description("whether the memory of jobs is neither reserved nor limited");
  defaultMemoryMb @42 :UInt32 $since("0.8") $anyDaemon $json("none")
      $description("default memory per host, in MiB, unless there is a default per CPU");
  allMemory @43 :Bool $since("0.8") $anyDaemon
      $description("whether a job gets all memory of its hosts if neither it nor the queue names an amount");
}

struct User $model {
  name @0 :Text;
  pending @1 :UInt32 $cxxType("uint64_t");
  running @2 :UInt32;
  finished @3 :UInt64;
  cpuMs @4 :UInt64;
}

enum JobAction $model {
  kill @0; suspend @1; resume @2; hold @3; release @4; requeue @5; modify @6;
  requeueHold @7 $since("0.3");             # requeue, and wait until released
  notified @8 $since("0.3");                # of a scheduler: it sends mail and webhook now; with modify.comment: that has failed
  checkpoint @9 $since("0.4");              # store JobCtrl.checkpoint; also counts as progress
  progress @10 $since("0.4");               # the attempt is not hung
  confirmHosts @11 $since("0.4");           # from the primary: all hosts were alive after the script failed
  hung @12 $since("0.4");                   # from the primary: the progress timeout has passed
  taskFailed @13 $since("0.5");             # store JobCtrl.failure, unless the attempt has one already
}
struct JobCtrl $model $cxxName("JobControl") {
  ids @0 :List(UInt64);
  action @1 :JobAction;
  signal @2 :UInt32;  # of kill; 0: the usual sequence TERM, then KILL
  wholeArray @3 :Bool;  # ids name arrays
  modify @4 :JobSpec $ownCodec;  # of modify: the fields of modifyMask
  # XCE_JOB_CHANGES in model/types/command.h: 1 priority, 2 timeLimitS, 4 name, 8 queue, ...; follows from what is
  # given
  modifyMask @5 :UInt32 $json("hidden");
  signalTo @6 :SignalTo $since("0.3");
  attempt @7 :UInt32 $since("0.4");  # of checkpoint, progress, confirmHosts and hung
  checkpoint @8 :Text $since("0.4");  # of checkpoint: the path
  # of taskFailed, which also needs attempt. A kill or requeue names in it the host that was set down
  failure @9 :TaskFailure $since("0.5") $rare $json("hidden");
  lendCpus @10 :Bool $since("0.5") $json("hidden");  # of an administrator's suspend: other jobs may use the job's CPUs
  precondition @11 :UInt64 $since("0.8") $json("digits")
      $description("the digest from a dry run of this request, which then fails if it would do something else; 0: none");
  # The rest is for a requeue with a precondition: docs/internals/requeues.md.
  downstream @12 :List(UInt64) $since("0.8") $json("hidden");  # requeued with `ids`, but without the changes
  replacesArgs @13 :Bool $since("0.8") $json("hidden");
  args @14 :List(Text) $since("0.8") $json("hidden");
  script @15 :Data $since("0.8") $json("hidden");  # empty: each job keeps its own
  variables @19 :List(Text) $since("0.8") $json("hidden");  # KEY=VALUE, to be set
  environment @16 :List(Text) $since("0.8") $json("hidden");  # the caller's, for jobs whose own the history has deleted
  # The primary sets these two: the named records that were in the history when this log index had been applied.
  # A record without a body has that of the one before it.
  archived @17 :List(Job) $since("0.8") $ownCodec;
  archivedIndex @18 :UInt64 $since("0.8") $json("hidden");
}

enum Effect $model {
  refused @0; unchanged @1; changed @2;
  cancelled @3;  # a waiting job ends
  stopped @4;    # a running job ends
  restarted @5;  # a running job is stopped, and waits again
  repeated @6;   # a finished job waits again
  timedOut @7;   # a running job has already used its new time limit
}
# What a control would do to one job, or to those tasks of an array that are alike in all but the first three fields.
struct JobEffect $model {
  jobId @0 :UInt64 $cxxName("job") $jsonName("job_id") $description("ID of the job, or of the first of the tasks");
  tasks @1 :UInt32 $description("number of jobs or tasks; refused ones have consecutive IDs");
  label @2 :Text $description("the job or the first tasks as the commands name them, such as 17 or 20[3-5]");
  arrayId @3 :UInt64 $json("none") $description("ID of the tasks' array; null if the job is not in an array");
  name @4 :Text;
  state @5 :JobState $description("present state of the jobs");
  effect @6 :Effect
      $description("refused, unchanged, changed, cancelled (while waiting), stopped (while running), restarted (while "
                   "running), repeated (after its end), or timed_out (it has already used the new time limit)");
  downstream @7 :Bool $description("whether the jobs are included only because they depend on the selected ones");
  message @8 :Text $description("reason for a refusal, or a notice");
  messageCode @9 :Code;
}
struct ChangePreview $model {
  effects @0 :List(JobEffect) $description("what would happen, with the refusals first");
  omitted @1 :UInt64 $description("number of further jobs that the list has no room for");
  digest @2 :UInt64 $json("digits") $description("the precondition for the real request: a number as a decimal string");
}

enum QueueAction $model { create @0; update @1; remove @2; open @3; close @4; start @5; stop @6; }
struct QueueCtrl $model $cxxName("QueueControl") {
  action @0 :QueueAction;
  queue @1 :Queue;
  # of update, what to change: 1 priority, 2 defaultTimeS, 4 maxTimeS, 8 maxRunning, 16 maxRunningPerUser, 32 isDefault,
  # 64 allowedUsers, 128 allowedGroups, 256 maxPendingPerUser, 512 maxCpusPerUser, 1024 preemptible, and so on by
  # XCE_QUEUE_CHANGES in model/types/command.h; 0: the first six
  mask @2 :UInt32;
  highMask @3 :UInt32 $since("0.8");  # bits 32 and up of the mask; see changes_of() in model/types/command.h
}

enum HostAction $model {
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
struct HostCtrl $model $cxxName("HostControl") {
  action @0 :HostAction;
  name @1 :Text;
  reason @2 :Text;
  # Of reboot and cancelReboot, instead of the name:
  hosts @3 :List(Text) $since("0.5");
  all @4 :Bool $since("0.5");
  # Of reboot:
  atOnce @5 :UInt32 $since("0.5");  # a host waits while this many are rebooting or have failed to; 0: default
  timeoutS @6 :UInt32 $since("0.5");  # from the order until the host must be healthy again; 0: default
  keepScheduling @7 :Bool $since("0.5");  # jobs may start on a host while it waits
  after @8 :AfterReboot $since("0.5");
  seenIndex @9 :UInt64 $since("0.8")
      $description("of drain: fail if the host is drained, and has changed after this revision; 0: never fail");
}

# Hosts, or cpus of them, that are kept for some users and queues for a time. Jobs of others start there only when they end before
# it begins, by their time limits.
struct Reservation $model {
  name @0 :Text;
  hosts @1 :List(Text) $description("hosts to reserve");
  # of each of the hosts; 0: the whole host
  cpus @2 :UInt32 $json("none") $description("CPUs to reserve per host (default: whole hosts)");
  startMs @3 :Int64 $description("start of the first occurrence");  # milliseconds since the epoch
  endMs @4 :Int64 $description("end of the first occurrence");  # it is removed then
  # for whom it is; with queues: any of both
  users @5 :List(Text) $description("users who may use the reservation, in addition to the listed queues and accounts");
  queues @6 :List(Text) $description("queues whose jobs may use the reservation");
  comment @7 :Text $description("a note to keep with the reservation");
  modifyIndex @8 :UInt64;
  accounts @9 :List(Text) $since("0.3") $description("accounts whose jobs may use the reservation");  # as users and queues
  deniedUsers @10 :List(Text) $since("0.5") $scheduler("reservations that repeat, overlap, exclude or cover all hosts")
      $description("users who may not use the reservation");
  deniedAccounts @11 :List(Text) $since("0.5") $scheduler("reservations that repeat, overlap, exclude or cover all hosts")
      $description("accounts that may not use it, with their sub-accounts");
  allHosts @12 :Bool $since("0.5") $scheduler("reservations that repeat, overlap, exclude or cover all hosts")
      $description("reserve all hosts, including those that join later, instead of a list");
  maintenance @13 :Bool $since("0.5") $scheduler("reservations that repeat, overlap, exclude or cover all hosts")
      $description("it may overlap other reservations, and admits only jobs that name it");
  overlap @14 :Bool $since("0.5") $scheduler("reservations that repeat, overlap, exclude or cover all hosts")
      $description("it may overlap other reservations");
  repeat @15 :Repetition $since("0.5") $scheduler("reservations that repeat, overlap, exclude or cover all hosts")
      $description("how it repeats: none, hourly, daily, weekly, weekday or weekend");
  # decides on which day of the week an occurrence starts
  utcOffsetS @16 :Int32 $since("0.5") $anyDaemon
      $description("offset from UTC that decides which days are weekdays, in seconds");
  # for the replay of logs before 0.8
  compatibility @17 :Compatibility $since("0.6") $anyDaemon $json("hidden");
  # the controllers then fill in `hosts`
  hostCount @18 :UInt32 $since("0.7") $anyDaemon $json("none")
      $description("number of hosts to reserve; XCE chooses them, and replaces those that fail");
  hostsFrom @19 :Text $since("0.7") $anyDaemon $description("queue from whose hosts that number is chosen");
  userAndAccount @20 :Bool $since("0.8") $scheduler("reservations for a user in an account")
      $description("a job needs both a listed user and a listed account, instead of either");
  # a POSIX rule, so that controllers with different time zone databases agree (common/calendar/zone_rule.h)
  timeZone @21 :Text $since("0.8") $scheduler("reservations that repeat in a time zone")
      $description("time zone in which it repeats, such as Europe/Berlin; it is stored as a POSIX rule");
}
enum Repetition $model { none @0; hourly @1; daily @2; weekly @3; weekday @4; weekend @5; }
enum ReservationAction $model { create @0; remove @1; update @2 $since("0.5"); }
struct ReservationCtrl $model $cxxName("ReservationControl") {
  action @0 :ReservationAction;
  reservation @1 :Reservation;  # of remove: its name. Of update: a modifyIndex other than 0 must be the current one
  # of update: bits in the order of XCE_RESERVATION_CHANGES; follows from what is given
  mask @2 :UInt32 $since("0.5") $json("hidden");
  seenIndex @3 :UInt64 $since("0.8")
      $description("of remove: fail if a job that waits for it has changed after this revision; 0: never fail");
}

# What one user may have at a time. 0: no limit.
struct Limits $model {
  # records of jobs that wait or run; the waiting tasks of an array are one
  jobs @0 :UInt64 $json("limit") $description("number of pending and running jobs; all pending tasks of an array count as one job");
  # that his jobs take: scripts, environments, all fields
  bytes @1 :UInt64 $json("limit")
      $description("total size in bytes of the pending and running job records, including scripts and environments");
  # client programs whose answers are remembered
  sessions @2 :UInt64 $json("limit")
      $description("number of client sessions and idempotency keys that the controllers remember in order to answer "
                   "retried requests");
  connections @3 :UInt64 $json("limit");
  watches @4 :UInt64 $json("limit") $description("number of watched jobs");  # over all of the user's connections
  requestsPerS @5 :UInt64 $json("limit");
}
struct LimitCtrl $model $cxxName("LimitControl") {
  user @0 :Text;  # "": every user without limits of their own; "*": all users together
  limits @1 :Limits;
  # which of them to set, by their order: 1 jobs, 2 bytes, ...; 0: this user has no limits of their own any more
  mask @2 :UInt32;
}
struct LimitUse $model {
  user @0 :Text;  # "*": all together
  limits @1 :Limits;
  used @2 :Limits;
}

# What a holder (an account, a user of it, a QOS, a user with a QOS) may have at a time. 0: any.
struct Quota $model $hasEmpty {
  maxRunning @0 :UInt32 $json("none") $description("maximum number of running jobs");
  # jobs that wait; more submissions are refused
  maxPending @1 :UInt32 $json("none") $description("maximum number of pending jobs");
  maxCpus @2 :UInt32 $json("none") $description("maximum number of CPUs in use");
  maxGpus @3 :UInt32 $json("none") $description("maximum number of GPUs in use");
  maxNodes @4 :UInt32 $json("none") $description("maximum number of hosts per job");  # of one job
  # of one job
  maxTimeS @5 :UInt32 $json("none") $description("longest time limit per job");
  # jobs that wait or run; more submissions are refused
  maxSubmitted @6 :UInt32 $since("0.4") $json("none")
      $description("maximum number of pending and running jobs");
  maxJobCpus @7 :UInt32 $since("0.4") $json("none") $description("maximum number of CPUs per job");
  maxJobGpus @8 :UInt32 $since("0.4") $json("none") $description("maximum number of GPUs per job");
  # bit 1 << n: in field @n, 0 allows nothing instead of anything
  zeroLimits @9 :UInt32 $since("0.4")
      $description("bit mask with one bit per limit. If a limit's bit is set, a value of 0 means \"none allowed\" "
                   "instead of \"no limit\". The bits are in field order, starting with max_running as bit 0");
  # of the running jobs; a host counts once per job
  maxHosts @10 :UInt32 $since("0.4") $json("none")
      $description("maximum number of hosts for all running jobs together");
  maxMemoryMb @11 :UInt32 $since("0.4") $json("none") $description("maximum memory in use, in MiB");
  maxJobMemoryMb @12 :UInt32 $since("0.4") $json("none")
      $description("maximum memory per job, in MiB");
  # for the replay of logs before 0.8, and for schedulers of 0.7: see is_exact(). Ignored in a change
  exactLimits @13 :UInt32 $since("0.6") $anyDaemon $json("hidden");
}
# A limit on a resource multiplied by time. Resources: cpu, mem (MiB), node, gres/gpu, billing, wall (1 per job).
struct TimeBudget $model {
  resource @0 :Text $description("resource that the budget limits: cpu, mem, node, billing, gres/gpu or wall");
  minutes @1 :UInt64;
}
# A resource multiplied by time, summed over the attempts that have ended.
struct TimeUsed $model {
  resource @0 :Text;
  seconds @1 :UInt64;
}
struct QueueQuota $model {
  queue @0 :Text;
  quota @1 :Quota;
}
# An account, or a user in an account.
struct Association $model {
  account @0 :Text;
  user @1 :Text $description("user name; empty if this entry describes the account itself");
  parent @2 :Text $description("parent account");  # of an account: the one that it is a part of
  # of what its parent has, beside its siblings'; 0 counts as 1
  shares @3 :UInt32 $description("fair-share weight among the accounts or users with the same parent");
  # of a user: of jobs that name no account
  isDefault @4 :Bool $jsonName("default") $description("marks the user's default account");
  quota @5 :Quota;
  qos @6 :List(Text) $description("QOS that the jobs may use, with the default first");
  # takes precedence over the first of `qos`; inherited
  defaultQos @7 :Text $since("0.4")
      $description("default QOS instead of the first allowed one, which sub-accounts and users inherit");
  # of an account: limits of each user in and below it, unless set further down
  userDefaults @8 :Quota $since("0.4") $description("for an account: default limits for each of its users");
  queues @9 :List(Text) $since("0.4")
      $description("for a user: the queues in which this account may be used");
  budgets @10 :List(TimeBudget) $since("0.4") $description("budgets of resource time");  # includes sub-accounts
  # maintained by the controllers; ignored in a change
  used @11 :List(TimeUsed) $since("0.4")
      $description("resource usage, such as CPU time, accumulated by finished job attempts; read-only");
  description @12 :Text $since("0.4") $description("a note to keep with the account or user");
  organization @13 :Text $since("0.4") $description("the organization to which it belongs");
  guaranteedCpus @14 :UInt32 $since("0.5") $scheduler("guaranteed CPUs or GPUs")
      $description("for an account: its jobs may preempt other accounts' jobs to get this many CPUs");
  guaranteedGpus @15 :UInt32 $since("0.5") $scheduler("guaranteed CPUs or GPUs")
      $description("for an account: its jobs may preempt other accounts' jobs to get this many GPUs");
  # for fair share it counts as a part of its parent, as Slurm's Fairshare=parent
  parentShares @16 :Bool $since("0.5") $scheduler("using the fair share of the parent account")
      $description("whether it uses the parent account's fair share instead of its own shares");
  maxGres @17 :List(Gres) $since("0.6") $scheduler("limits on generic resources")
      $description("maximum amounts of GPU types or other generic resources in use");
  guaranteedGres @18 :List(Gres) $since("0.6") $scheduler("guaranteed GPU types")
      $description("for an account: its jobs may preempt other accounts' jobs to get this many GPUs of each type");
  coordinators @19 :List(Text) $since("0.6") $anyDaemon
      $description("for an account: users, or @GROUP, who manage its members, sub-accounts and jobs");
  jobBudgets @20 :List(TimeBudget) $since("0.7") $scheduler("budgets per job")
      $description("maximum resource time of one job, by its time limit; sub-accounts and users inherit it");
  queueLimits @21 :List(QueueQuota) $since("0.7") $scheduler("limits per user and queue")
      $description("for a user: limits that replace the user's own in the named queues");
}
struct Qos $model {
  name @0 :Text;
  priority @1 :Int32 $description("jobs with a higher value start first");
  all @2 :Quota;  # of all its jobs together
  eachUser @3 :Quota;
  budgets @4 :List(TimeBudget) $since("0.4") $description("budgets of resource time");
  # maintained by the controllers; ignored in a change
  used @5 :List(TimeUsed) $since("0.4")
      $description("resource usage, such as CPU time, accumulated by finished job attempts; read-only");
  description @6 :Text $since("0.4") $description("a note to keep with the QOS");
  preempts @7 :List(Text) $since("0.5") $scheduler("preemption by QOS")
      $description("QOS whose running jobs the jobs of this QOS may preempt");
  # its jobs cannot be preempted before they have run this long
  minRunS @8 :UInt32 $since("0.5") $scheduler("minimum run times")
      $description("do not preempt a job of this QOS before it has run this long");
  eachAccount @9 :Quota $since("0.6") $scheduler("limits per account")
      $description("limits on the running jobs of each account");
  maxGres @10 :List(Gres) $since("0.6") $scheduler("limits on generic resources")
      $description("maximum amounts of GPU types or other generic resources in use");
  maxGresPerUser @11 :List(Gres) $since("0.6") $scheduler("limits on generic resources")
      $description("for each user: maximum amounts of GPU types or other generic resources in use");
  maxGresPerAccount @12 :List(Gres) $since("0.6") $scheduler("limits on generic resources")
      $description("for each account: maximum amounts of GPU types or other generic resources in use");
  jobBudgets @13 :List(TimeBudget) $since("0.7") $scheduler("budgets per job")
      $description("maximum resource time of one job, by its time limit");
  denyOnLimit @14 :Bool $since("0.7") $anyDaemon
      $description("whether a job that alone exceeds a limit or budget is refused instead of left pending");
  minNodes @15 :UInt32 $since("0.7") $anyDaemon $json("none") $description("minimum number of hosts per job");
  minJobCpus @16 :UInt32 $since("0.7") $anyDaemon $json("none") $description("minimum number of CPUs per job");
  minJobGpus @17 :UInt32 $since("0.7") $anyDaemon $json("none") $description("minimum number of GPUs per job");
  forEveryone @18 :Bool $since("0.8") $anyDaemon
      $description("whether users may use it whose accounts have no list of QOS");
}
struct License $model {
  name @0 :Text;
  total @1 :UInt32 $description("total number of licenses");
  elsewhere @2 :UInt32 $description("number of these licenses in use outside this cluster");
  used @3 :UInt32;  # by running jobs; set only in replies
}
struct Rack $model {
  location @0 :Text;  # "spine1/rack7"
  hosts @1 :Text;  # "n[1-18]"
}
struct Topology $model $hasEmpty {  # a cluster has at most one; it may name hosts that have not joined
  racks @0 :List(Rack) $anyDaemon;
  # as Slurm's BlockSizes: racks are blocks, and jobs wait for the fewest. Empty: best effort
  blockSizes @1 :List(UInt32) $scheduler("block sizes");
}
struct HostWeight $model {  # it may name hosts that have not joined
  hosts @0 :Text $description("names of the hosts, such as \"big[1-4]\"");
  weight @1 :UInt32 $description("jobs prefer hosts with a lower weight; the default is 1");
}
# How schedulers order jobs. A cluster has at most one, and otherwise uses the defaults of model/configuration/scheduling.h.
struct Scheduling $model $hasEmpty {
  backfill @0 :Text $description("backfill policy: none, easy, shortest or conservative");
  fairShareHalfLifeS @1 :UInt32 $description("half-life of fair-share usage; 0 turns fair share off");
  smallestFirst @2 :Bool $description("whether jobs that are expected to use the least go first among equals");
  overdueAfterS @3 :UInt32
      $description("longest time for which later jobs may use a job's part of a limit, or pass it for their size");
  priorityWeightAge @4 :UInt32 $description("weight of the time that a job has waited");
  priorityWeightSize @5 :UInt32 $description("weight of a job's hosts and CPUs");
  priorityWeightFairShare @6 :UInt32 $description("weight of the fair share of a job's user");
  priorityWeightQos @7 :UInt32 $description("weight of the priority of a job's QOS");
  priorityWeightQueue @8 :UInt32 $description("weight of the priority factor of a job's queue");
  priorityMaxAgeS @9 :UInt32 $description("wait after which a job has the full weight of age");
  priorityFavorSmall @10 :Bool $description("whether small jobs get the weight of size instead of large ones");
  deadDependencies @11 :Text
      $description("what happens to a job whose dependency can never be met: end, or wait");
}
enum PolicyKind $model {
  association @0; qos @1; license @2; topology @3 $since("0.5"); pool @4 $since("0.5"); scheduling @5 $since("0.8");
}
struct Policy $model $outOfLine {  # one of these
  kind @0 :PolicyKind;
  association @1 :Association;
  qos @2 :Qos;
  license @3 :License;
  modifyIndex @4 :UInt64;  # of a change: refused when the record has changed since this one; 0: changed in any case
  topology @5 :Topology $since("0.5") $rare;
  pool @6 :Pool $since("0.5") $scheduler("pools") $rare;
  scheduling @7 :Scheduling $since("0.8") $scheduler("stored scheduling settings") $rare;
}
struct PolicyCtrl $model $cxxName("PolicyControl") {
  remove @0 :Bool;  # else the record is made, or takes the place of the one there
  policy @1 :Policy;  # of a removal: its kind and names
  complete @2 :Bool $since("0.4");  # the sender knows the fields of 0.4; otherwise the record keeps their values
  resetUsed @3 :Bool $since("0.4");  # clears `used`, also in the sub-accounts and users of an account
  withPreemption @4 :Bool $since("0.5");  # the sender knows the fields of 0.5; otherwise the record keeps their values
  withResourceLimits @5 :Bool $since("0.6");  # the same for the fields of 0.6
  withJobLimits @6 :Bool $since("0.7");  # the same for the fields of 0.7
}

# What administrators have defined. Counters, usage and modifyIndex are not part of it.
struct Configuration $model $outOfLine {
  queues @0 :List(Queue);
  associations @1 :List(Association);
  qos @2 :List(Qos);
  licenses @3 :List(License);
  limits @4 :List(LimitCtrl);  # the mask names what differs from the built-in or inherited limits
  reservations @5 :List(Reservation);
  topology @6 :Topology $since("0.5") $rare $json("none");
  pools @7 :List(Pool) $since("0.5") $scheduler("pools");
  compatibility @8 :Compatibility $since("0.6") $anyDaemon $json("hidden");  # for the replay of logs before 0.8
  slurmRelease @9 :Text $since("0.6") $anyDaemon $description("see Cluster; empty: unchanged");
  # in a change: the entries to add to its lists, or to remove from them
  access @10 :AccessPolicy $since("0.6") $anyDaemon $rare $json("none");
  baseRelease @11 :BaseRelease $since("0.7") $anyDaemon $json("hidden");  # for the replay of logs of 0.7
  # in a change: hosts that it does not name keep their weights, and removed ones get the default
  hostWeights @12 :List(HostWeight) $since("0.7") $scheduler("host weights") $rare;
  clusterName @13 :Text $since("0.8") $anyDaemon $description("see Cluster; empty: unchanged");
  scheduling @14 :Scheduling $since("0.8") $scheduler("stored scheduling settings") $rare $json("none");
}
struct ConfigPage $model {
  configuration @0 :Configuration;
  digest @1 :UInt64;  # of the whole configuration, not only of this page; never 0
}
# Changes everything or nothing. A refusal has `affected` as its body: the position of the record at fault in `put`, counted
# from 1 through its lists in their order, or 0.
struct ConfigChange $model {
  baseDigest @0 :UInt64;  # refused unless the configuration still has this digest; 0: any
  put @1 :Configuration;  # records to create or replace
  remove @2 :Configuration;  # records to remove; only their names count
  checkOnly @3 :Bool;  # gives the same result, but changes nothing
}

# Roles and privacy: model/access/. Coordinators are named by their accounts.
struct AccessPolicy $model $hasEmpty $outOfLine {
  administrators @0 :List(Text) $anyDaemon $description("users, or @GROUP, who may do everything");
  operators @1 :List(Text) $anyDaemon $description("users, or @GROUP, who manage jobs, hosts and reservations");
  privateData @2 :List(Text) $anyDaemon $description("what is hidden from other users: jobs, usage or accounts");
  blockedUsers @3 :List(Text) $since("0.7") $anyDaemon $description("users whose requests are all refused");
}
enum SiteRole $model { user @0; coordinator @1; operator @2; administrator @3; }
# What one caller may see.
struct Viewer $model $outOfLine {
  user @0 :Text;
  role @1 :SiteRole $description("the caller's highest role");
  coordinated @2 :List(Text) $description("accounts that the caller coordinates, with their sub-accounts");  # sorted
  accounts @3 :List(Text) $description("the caller's accounts, and all accounts above these and the coordinated ones");  # sorted
  hidesJobs @4 :Bool $description("whether other users' jobs are hidden from the caller");
  hidesUsage @5 :Bool $description("whether other users' usage is hidden from the caller");
  hidesAccounts @6 :Bool $description("whether other accounts and their members are hidden from the caller");
}
enum TokenState $model { unlisted @0; valid @1; revoked @2; }
struct AccessInfo $model {
  viewer @0 :Viewer;
  policy @1 :AccessPolicy;  # if accounts are hidden from the caller: only privateData
  token @2 :TokenState $description("whether the token in the request is unlisted, valid or revoked");
}
# A token of the REST API. Its secret text is never stored.
struct ApiToken $model $outOfLine {
  id @0 :Text $jsonMax(64) $description("the first 16 hexadecimal digits of the SHA-256 of the token's signed part");
  user @1 :Text $jsonMax(256);
  name @2 :Text $jsonMax(64) $description("name that was given when it was issued; may be empty");
  role @3 :Text $jsonMax(16) $description("viewer, user or admin");
  issuedMs @4 :Int64;
  expiresMs @5 :Int64;
  revokedMs @6 :Int64 $description("time at which it was revoked; null if it is valid");
}
enum TokenAction $model {
  issue @0;        # list a token that was just issued
  use @1;          # an apiserver lists a token at its first use, unless all of its user's tokens were revoked since
  revoke @2;       # the user's tokens with this ID, or else with this name
  revokeAll @3;    # every token that the user has got so far, listed or not
}
struct TokenCtrl $model $cxxName("TokenControl") {
  action @0 :TokenAction;
  token @1 :ApiToken;  # an empty user is the caller
}

# A certificate of the cluster's authority. The authority's directory has the same records (model/tls/ledger.h).
struct CertificateRecord $model {
  serial @0 :Text;     # in upper-case hexadecimal
  role @1 :Role;       # none: only the revocation is known, as of a replaced authority
  name @2 :Text;
  keyDigest @3 :Text;  # empty: unknown
  renews @4 :Text;     # the serial number of the certificate with which its holder asked for it; empty: none
  expiresS @5 :Int64;  # seconds since the epoch; 0: unknown
  revokedS @6 :Int64;  # 0: it is not revoked
}
# Adds records and revocations. Nothing takes a revocation back.
struct CertificateCtrl $model $cxxName("CertificateControl") {
  records @0 :List(CertificateRecord);
}

# Jobs that are kept running behind one address: docs/guide/services.md.
struct ServiceRecord $model $outOfLine {
  name @0 :Text;
  user @1 :Text $description("the service's owner");
  label @2 :Text $description("first label of the service's host name; unique in the cluster");
  revision @3 :UInt32 $description("1 for a new service; each update adds 1");
  wanted @4 :UInt32 $description("number of replicas that should run");
  stopping @5 :Bool $description("whether the service is removed once its replicas have ended");
  allowedUsers @6 :List(Text) $description("users who may call the service, besides its owner");
  readyPath @7 :Text $description("path that a ready replica answers with success; empty: it only has to listen");
  account @8 :Text;
  queue @9 :Text;
  createdMs @10 :Int64;
  updatedMs @11 :Int64;
  crashes @12 :UInt32 $description("number of replicas that have recently failed in a row");
  retryMs @13 :Int64 $description("end of the latest back-off; no replica is added before this time");
  reason @14 :Text $description("why the latest replica failed or could not be added; empty if all is well");
  reasonCode @15 :Code;
  restarts @16 :UInt64 $description("number of replicas that have ended or been lost since the service was created");
  replicas @17 :List(ServiceReplica);
  dueMs @18 :Int64 $json("hidden");  # when the state machine must look at it again; 0: at no particular time
}
enum ReplicaPhase $model {
  starting @0;     # it has not yet been ready
  ready @1;
  unready @2;      # it has been ready, and now fails its check
  retiring @3;     # it gets no new requests, and is stopped when the others have ended
  stopping @4;
}
struct ServiceReplica $model {
  jobId @0 :UInt64 $cxxName("job") $jsonName("job_id");
  revision @1 :UInt32 $description("the service's revision when the replica was added");
  phase @2 :ReplicaPhase $description("starting, ready, unready, retiring or stopping");
  sinceMs @3 :Int64 $description("when this phase began");
  busyMs @4 :Int64 $json("hidden");  # while retiring: when an apiserver last had a request in progress on it
  readyPath @5 :Text;
  # The others are set only in replies, from the job and its host.
  jobState @6 :JobState;
  jobReason @7 :Text $description("explanation of the job's state");
  host @8 :Text;
  address @9 :Text $description("address of the host, as its worker reports it");
  port @10 :UInt16 $json("none");
}
enum ServiceAction $model {
  scale @0; stop @1; allow @2;
  # Of an apiserver, about one replica:
  ready @3; unready @4; busy @5;
}
struct ServiceCtrl $model $cxxName("ServiceControl") {
  action @0 :ServiceAction;
  name @1 :Text $jsonMax(64);
  user @2 :Text $jsonMax(256) $description("the service's owner; default: the caller");
  replicas @3 :UInt32;  # of scale
  allowedUsers @4 :List(Text);  # of allow
  jobId @5 :UInt64 $cxxName("job") $jsonName("job_id");
}

struct AuditQuery $model {
  user @0 :Text;  # who acted; "": anybody
  object @1 :Text;  # such as "job 17" or "account lab"; "": any
  sinceMs @2 :Int64;
  untilMs @3 :Int64;  # 0: until now
}
struct AuditDenial $model {
  what @0 :Text $jsonMax(1024);
  why @1 :Text $jsonMax(1024);
}

# Sums over the unfinished jobs that have the same first four fields. Steps do not count. Several pages may have a row
# with the same four fields.
struct WorkloadRow $model {
  queue @0 :Text;
  account @1 :Text;
  waiting @2 :Bool;  # pending or held; false: they hold allocations
  why @3 :Why;  # of waiting jobs
  jobs @4 :UInt64;  # each task of an array counts
  cpus @5 :UInt64;  # allocated, as are the next two
  gpus @6 :UInt64;
  memoryMb @7 :UInt64;
  oldestMs @8 :Int64;  # of waiting jobs: the earliest time at which one of them began to wait
  # Over the newest interval of each job's GpuUsage, in thousandths of a GPU:
  measuredMilliGpus @9 :UInt64 $since("0.8");  # those whose utilization is known
  busyMilliGpus @10 :UInt64 $since("0.8");  # the same, multiplied by their utilization
}
# How long jobs waited until they were dispatched: a histogram that only grows while WorkloadPage.epoch stays the same.
struct StartWaits $model {
  queue @0 :Text;
  account @1 :Text;
  counts @2 :List(UInt64);  # one per WorkloadPage.waitBoundsS, then one for longer waits; not cumulative
  sumMs @3 :UInt64;
}
struct WorkloadPage $model {
  rows @0 :List(WorkloadRow);
  startWaits @1 :List(StartWaits);  # on the first page only, as are the next two
  waitBoundsS @2 :List(UInt32);
  epoch @3 :UInt64;  # changes with the primary, because startWaits is not replicated
}

# Usage within [sinceMs, untilMs), including that of running attempts.
struct LedgerQuery $model {
  sinceMs @0 :Int64;  # 0: from the beginning
  untilMs @1 :Int64;  # 0: until now
  user @2 :Text;  # "": all
  queue @3 :Text;  # "": all
  halfLifeS @4 :UInt32;  # for fair share: `used` decays, and omits usage before a reset; 0: the exact sums
  corrections @5 :Bool $since("0.6");  # list the corrections that were made in the period, instead of rows
  book @6 :LedgerBook $since("0.8");  # any other than usage ignores the four fields above
  # Of efficiency and losses. Empty: all
  accounts @7 :List(Text) $since("0.8");
  users @8 :List(Text) $since("0.8");
  queues @9 :List(Text) $since("0.8");  # also of capacity
  hosts @10 :Text $since("0.8");  # of hostLosses and hostPeriods, such as "n[1-3]"; "": all
  onlyOutages @11 :Bool $since("0.8");  # of hostPeriods: omit the times in which a host was up
  stepS @12 :UInt32 $since("0.8");  # also divide the period into intervals of at least this length; 0: do not
}
# The parts of the ledger: docs/internals/ledger.md. model/report/tallies.h names their keys and amounts.
enum LedgerBook $model { usage @0; capacity @1; efficiency @2; losses @3; hostLosses @4; hostPeriods @5; }
struct TallyRow $model {
  key @0 :List(Text);
  amounts @1 :List(TimeUsed);
}
struct TallyInterval $model {  # the sums of a page's rows within a part of the period
  sinceMs @0 :Int64;
  untilMs @1 :Int64;
  amounts @2 :List(TimeUsed);
}
enum HostCondition $model { up @0; drained @1; down @2; rebooting @3; starting @4; stopping @5; }
# A time in which a host kept its condition, its reason and its size.
struct HostPeriod $model {
  host @0 :Text;
  condition @1 :HostCondition
      $description("up, drained, down or rebooting; for a pool's host also starting or stopping");
  startMs @2 :Int64;
  endMs @3 :Int64 $description("null if the host is still in this condition");
  reason @4 :Text;
  reasonCode @5 :Code;
  user @6 :Text $description("user who drained or rebooted the host; empty if XCE did");
  uid @7 :UInt32;
  pool @8 :Text $description("pool to which the host belonged; empty if none");
  cpus @9 :UInt32;
  memoryMb @10 :UInt64;
  gpus @11 :UInt32;
  drained @12 :Bool $description("whether the host was drained, whatever its condition");
  earlierDeleted @13 :Bool $description("whether the host's earlier periods have been deleted");
}
# a resource as in LedgerRow; negative: a credit
struct UsageChange $model {
  resource @0 :Text;
  seconds @1 :Int64;
}
# An administrator's change to the usage of one user in one account and queue.
struct LedgerCorrection $model {
  account @0 :Text;  # "": jobs without an account
  user @1 :Text;
  queue @2 :Text;
  qos @3 :Text;  # its budgets are corrected too; "": none
  sinceMs @4 :Int64;  # a credit is taken from the newest usage of finished attempts within [sinceMs, untilMs)
  untilMs @5 :Int64;  # a charge is booked just before this time; 0: now
  changes @6 :List(UsageChange);
  reason @7 :Text;
  key @8 :Text;  # a repetition with the same key changes nothing; "": none
  number @9 :UInt64;  # the controllers set this field and the next two
  author @10 :Text;
  madeMs @11 :Int64;
}
# The usage of one user in one account and queue. Resources are those of TimeBudget, and gres/gpu:TYPE as a part of gres/gpu.
struct LedgerRow $model {
  account @0 :Text;  # "": jobs without an account
  user @1 :Text;
  queue @2 :Text;  # "", only with halfLifeS: the usage before beganMs of this user, or of all ("") was reset
  used @3 :List(TimeUsed);
  # the part of `used` after the last checkpoint of attempts that failed, timed out or were lost
  failed @4 :List(TimeUsed);
  preempted @5 :List(TimeUsed);  # the same for preempted attempts
  jobs @6 :UInt64;  # first attempts that were placed in the period
  attempts @7 :UInt64;  # all attempts that were placed in the period
  waitS @8 :UInt64;  # the sum of their waiting times
  maxWaitS @9 :UInt64;
}
struct LedgerPage $model {
  rows @0 :List(LedgerRow);  # ordered by account, user and queue
  sinceMs @1 :Int64;  # the period that the rows cover: the query's, moved to boundaries that the ledger has
  untilMs @2 :Int64;
  beganMs @3 :Int64;  # attempts that ended before this time are only in the job history; 0: there are none
  nowMs @4 :Int64;
  corrections @5 :List(LedgerCorrection) $since("0.6");  # oldest first; see LedgerQuery
  # Of the other books:
  tallies @6 :List(TallyRow) $since("0.8");
  intervals @7 :List(TallyInterval) $since("0.8");
  periods @8 :List(HostPeriod) $since("0.8");  # by host, then oldest first
  recordedSinceMs @9 :Int64 $since("0.8");  # the book has nothing, or not everything, from before this time
}

struct RunTask { jobId @0 :UInt64; args @1 :List(Text); }   # as jobSubmit of a step on the job's first host

struct Dispatch $model {
  jobId @0 :UInt64 $cxxName("job");
  attempt @1 :UInt32;  # the job's attempt + 1, or the same again
  allocs @2 :List(Alloc);
  jobVersion @3 :UInt32 $since("0.5");  # Job.version as the scheduler judged it, plus 1; 0: not checked
  # with jobVersion: the highest modifyIndex of the queues and policies that it knew
  rulesIndex @4 :UInt64 $since("0.5");
  queue @5 :Text $since("0.5");  # one of JobOptions.queues, in which the job starts; empty: the job's queue
  # lowers the job's time limit, but not below JobOptions.minTimeS; 0: the job keeps its limit
  timeLimitS @6 :UInt32 $since("0.8");
}
struct Eviction $model {  # a running job is stopped and waits again
  jobId @0 :UInt64 $cxxName("job");
  attempt @1 :UInt32;
  reason @2 :Text;
  reasonCode @3 :Code $since("0.5");
  forJob @4 :UInt64 $since("0.5");  # the waiting job that needs the room; 0: not named
}
struct Dispatches $model {
  epoch @0 :UInt64;
  items @1 :List(Dispatch);
  evictions @2 :List(Eviction);  # before the items
  term @3 :UInt64 $since("0.7");  # set by the primary: a job starts only on hosts with this Host.joinedTerm; 0: on any
}
# hopeless: a dependency can never be met, so the job is ended (KILLED) with that reason.
struct PendReason $model {
  jobId @0 :UInt64 $cxxName("job");
  reason @1 :Text;
  reasonCode @6 :Code $since("0.5");
  hopeless @2 :Bool;  # the job is ended for this reason
  why @3 :Why $since("0.3");
  tasks @4 :UInt32 $since("0.3");  # the number of the record's tasks, from jobId on; 0: all
  jobVersion @5 :UInt32 $since("0.5");  # with hopeless: as in Dispatch
  behindOthers @7 :Bool $since("0.6");  # see Job
}
struct PendReasons $model {
  epoch @0 :UInt64;
  items @1 :List(PendReason);
}
struct Estimate $model {
  jobId @0 :UInt64 $cxxName("job");
  startMs @1 :Int64;  # 0: no longer known
}
struct Estimates $model $cxxName("EstimateList") {
  epoch @0 :UInt64;  # of the scheduler
  items @1 :List(Estimate);
}

enum MemberAction { add @0; remove @1; replace @2; transfer @3; }
struct MemberCtrl $model $cxxName("MemberControl") {
  action @0 :MemberAction $cxxType("Action");
  nodeId @1 :UInt64 $jsonName("id");
  host @2 :Text;
  port @3 :UInt16;
}

enum SiteEvent $model {
  none @0; prologFailed @1; epilogFailed @2; epilogEnded @3; gpuUsage @4;
  launchesRepaired @5 $since("0.8");  # what a failed launch lacked is available again
}
enum NotifyKind $model {
  start @0; finish @1; fail @2; stop @3; chkpt @4; resumed @5;
  stopping @6 $since("0.7");  # the script's shepherd found it running, and has begun to stop it. Only with Job.byVerdict
  signalled @7 $since("0.8");  # confirms AttemptLog.pendingSignals
  leasePause @8 $since("0.8");  # the shepherd has continued the attempt after its lease had expired
}
struct Notify $model {
  host @0 :Text;
  instance @1 :UInt64;
  items @2 :List(Report);
}
struct Report $model {
  outboxSeq @0 :UInt64;  # rises by one a report of a host, over restarts; applied once, in order
  kind @1 :NotifyKind;
  jobId @2 :UInt64 $cxxName("job");
  attempt @3 :UInt32;
  exitCode @4 :Int32;
  exitSignal @5 :UInt32;
  outcome @6 :JobState $cxxDefault("completed");  # of finish and fail
  usage @7 :Usage;
  message @8 :Text;
  messageCode @14 :Code $since("0.5");
  timeMs @9 :Int64;
  stdoutFile @10 :Text;
  stderrFile @11 :Text;
  why @12 :Why $since("0.3");
  # A report about a prolog or epilog has the kind chkpt and no jobId, so older controllers skip it.
  # From 0.6, a failed prolog has the `why` launch, which also stops a job whose script runs on another host.
  siteEvent @15 :SiteEvent $since("0.5");
  siteJob @16 :UInt64 $since("0.5");
  inherited @18 :Bool $since("0.6");  # the attempt was launched before a restore, which may have reused its number
  beforeStop @19 :Bool $since("0.6");  # a script exited before an order to stop it, or any of its steps, reached this host
  outputStart @13 :OutputStart $since("0.5") $rare;  # of start
  gpuUsage @17 :GpuUsage $since("0.5") $rare;  # of the site event gpuUsage
  # Of stopping:
  stopCause @20 :StopCause $since("0.7");
  stopHost @21 :Text $since("0.7");  # the host at fault, with hostLost
  inNotice @22 :Bool $since("0.7");  # the script may run until AttemptLog.noticeS has passed. Another report follows then
  signals @23 :UInt32 $since("0.8");  # of signalled: the shepherd has the first of Job.signals, up to this number
  leasePausedS @24 :UInt32 $since("0.8");  # of leasePause: the length of all such pauses of the attempt
  port @25 :UInt16 $since("0.8");  # of start: see AttemptLog
}

struct BackupRead $model $cxxName("BackupPosition") {
  id @0 :UInt64;  # of the backup
  offset @1 :UInt64;
}

struct Subscribe $model $cxxName("Subscription") {
  fromRevision @0 :UInt64 $cxxName("from");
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
    access @23 :AccessInfo $since("0.6");
    tokens @24 :List(ApiToken) $since("0.6");
    certificates @25 :List(CertificateRecord) $since("0.7");
    preview @26 :ChangePreview $since("0.8");
    services @27 :List(ServiceRecord) $since("0.8");
  }
}

struct HelloReply $model {
  nodeId @0 :UInt64;
  applied @1 :UInt64;
  outboxApplied @2 :UInt64;  # of a worker: reports up to here are applied
  joined @3 :Bool;  # this connection has joined
  serverMs @4 :Int64;
  schedulerEpoch @5 :UInt64;  # of the active scheduler
  version @6 :Text;
  hostKnown @7 :Bool;
  # the controllers as of now: where else to look for a primary
  members @8 :List(Node) $cxxType("std::vector<HostPort>");
  leaseMs @9 :UInt32;  # of a joined worker: its jobs with requeue may run so long after this hello was sent
  compatibility @10 :Compatibility $since("0.6");  # for programs of 0.7, like the next one and the base releases
  earlierCompatibility @11 :Compatibility $since("0.6");  # of the jobs and reservations that have none
  slurmRelease @12 :Text $since("0.6");  # the cluster's; the answer is sent again when it changes
  baseRelease @13 :BaseRelease $since("0.7");
  earlierBaseRelease @14 :BaseRelease $since("0.7");  # of the jobs that have no compatibility
  # half of a limit on this user's connections is in use, so a client that only waits should disconnect and poll
  crowded @15 :Bool $since("0.8");
  pollMs @17 :UInt32 $since("0.8");  # with crowded: the longest pause before its next poll
  clusterName @16 :Text $since("0.8");  # like slurmRelease
}
struct BackupPart $model {  # of the bytes of a backup; the answer to `backup` has none
  id @0 :UInt64;  # for the next backupRead, on the same connection
  index @1 :UInt64;  # everything up to this log index is in it
  total @2 :UInt64;  # bytes
  offset @3 :UInt64;
  data @4 :Data;
  crc @5 :UInt32;  # CRC32C of all bytes up to the end of data
}
struct JobPage {
  jobs @0 :List(Job);
  nextAfterId @1 :UInt64;  # 0: this is the last page
  total @2 :UInt64;
  # the history has deleted jobs that may match, the last of which ended at this time; 0: it has not
  deletedUntilMs @3 :Int64 $since("0.8");
}
# active: a scheduler may dispatch; for a worker, the controllers act on Report.siteEvent.
# epoch: for a worker, the HostReboot.order that it must carry out now, or 0.
struct Joined $model {
  revision @0 :UInt64;
  epoch @1 :UInt64;
  active @2 :Bool;
  outboxApplied @3 :UInt64;
  term @4 :UInt64 $since("0.7");  # the Dispatches.term that this primary sets
}
struct Submitted $model {
  jobId @0 :UInt64 $cxxName("job");
  count @1 :UInt32;
  existing @2 :Bool;
}
struct Node $model $cxxName("NodeStatus") {
  id @0 :UInt64;
  host @1 :Text;
  port @2 :UInt16;
  role @3 :Text $description("Raft role of the controller: leader, follower, candidate, joining or unknown");
  connected @4 :Bool;
  matchIndex @5 :UInt64;
  lastContactMs @6 :Int64 $cxxDefault("-1") $json("duration")
      $description("milliseconds since the last contact with this controller; null if there was none");
  release @7 :Text $description("release that this controller runs");  # "0.2.0"; "": not known
}
struct ClusterConf $model {
  nodes @0 :List(Node);
  heartbeatMs @1 :UInt32;
  electionTimeoutMs @2 :UInt32;
  clusterId @3 :UInt64;
}
struct ClusterStatus $model $outOfLine {
  nodeId @0 :UInt64 $jsonName("answered_by");  # that answers
  role @1 :Text;
  leaderId @2 :UInt64 $json("none") $description("ID of the primary controller; null if there is no primary");
  term @3 :UInt64;
  commit @4 :UInt64;
  applied @5 :UInt64;
  lastIndex @6 :UInt64;
  nodes @7 :List(Node);
  uptimeMs @8 :Int64 $json("duration");
  jobsPending @9 :UInt64;
  jobsRunning @10 :UInt64;
  jobsFinished @11 :UInt64;
  sessions @12 :UInt64;
  lastElectionMs @13 :Int64;
  lastElectionTookMs @14 :Int64 $json("duration");
  ready @15 :Bool;
  disk @16 :Text;  # "ok", or what an operator should fix
  schedulerName @18 :Text $cxxName("scheduler");  # the active one's name
  heartbeatMs @19 :UInt32;
  electionTimeoutMs @20 :UInt32;
  clusterId @17 :UInt64 $json("digits") $description("ID of the cluster: a 64-bit number, written as a decimal string");
  founderId @23 :UInt64 $since("0.6") $json("hidden");  # the ID that the cluster had before any restore
  restoredMs @24 :Int64 $since("0.6") $json("hidden");  # when it was last restored from a backup; 0: never
  alarms @22 :List(Alarm) $since("0.6") $description("conditions that need an administrator");
  compatibility @25 :Compatibility $since("0.6") $noMember;  # reserved
  baseRelease @27 :BaseRelease $since("0.7") $noMember;  # reserved
  slurmRelease @26 :Text $since("0.6") $description("release that the Slurm commands report, such as 25.11; empty: 24.11");
  # the cluster's, "0.2": see docs/internals/storage.md
  version @21 :Text $description("cluster version; every controller must run this release or a newer one");
  clusterName @28 :Text $since("0.8") $description("name that the Slurm commands report and accept; empty: xce");
  lastBackupMs @29 :Int64 $since("0.8") $description("time at which the last backup was read to its end; null if none was");
}
struct Alarm $model {  # a condition that needs an administrator
  message @0 :Text $description("what is wrong");
  messageCode @1 :Code;
  remedy @2 :Text $description("what to do");
  controller @3 :UInt64 $description("ID of the controller that raised the alarm");
  more @4 :UInt32 $description("number of further alarms of this code and controller that are not listed");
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
struct SchedAdmin $model {
  queryId @0 :UInt64;
  command @1 :Text;
  viewer @2 :Viewer $since("0.6");  # only if something is hidden from the caller
}
struct JobRange { first @0 :UInt64; count @1 :UInt32; }
struct LogQuery $model $cxxName("OutputQuery") {
  queryId @0 :UInt64;
  jobId @1 :UInt64 $cxxName("job");
  stream @2 :Stream;
  offset @3 :UInt64;
  limit @4 :UInt32;  # bytes
  waitMs @5 :UInt32;  # for output that is not there yet
  # Instead of output, a file stream is wanted, with the rights of this user.
  opensStream @6 :Bool $since("0.8");
  user @7 :Text $since("0.8");
  uid @8 :UInt32 $since("0.8");
  gid @9 :UInt32 $since("0.8");
}
struct SchedulerInfo { epoch @0 :UInt64; clientIdHi @1 :UInt64; clientIdLo @2 :UInt64; name @3 :Text; }

# From a controller to its connection: either a reply or a push.
struct ServerMessage {
  union {
    reply @0 :Reply;
    push @1 :Push;
  }
}

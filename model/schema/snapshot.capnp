@0xe6b1c4d2f7a83915;
# What a snapshot of the replicated state holds: a row of StateRecords, totals first, end last. Written by
# controller/saved_state/state_codec.cc. Fields are only ever added, never renumbered.
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("xce::wire");
using Client = import "client.capnp";

struct StateRecord {
  union {
    totals @0 :SavedTotals;
    queues @1 :List(Client.Queue);
    users @2 :List(Client.User);
    hosts @3 :List(SavedHost);
    outboxes @4 :List(SavedOutbox);
    bodies @5 :List(SavedBody);      # those that several jobs share, before the first job that names them
    jobs @6 :List(SavedJob);         # by rising id
    sessions @7 :List(SavedSession);
    keys @8 :List(SavedKey);
    orphans @9 :List(SavedOrphan);
    end @10 :UInt64;                 # number of jobs
    envs @11 :List(SavedEnv);        # those that several jobs share, before the first body or job that names them
    reservations @12 :List(Client.Reservation);
    limits @13 :List(Client.LimitCtrl);  # what was set, as it could be set again
    policies @14 :List(Client.Policy) $Client.since("0.3");
    step @15 :SavedStep $Client.since("0.5");  # among the jobs, by the ids of its rows
    ledgerLine @16 :SavedLedgerLine $Client.since("0.5");
    meter @17 :SavedMeter $Client.since("0.5");
    access @18 :Client.AccessPolicy $Client.since("0.6");
    tokens @19 :List(Client.ApiToken) $Client.since("0.6");  # controller/state/tables/token_table.h
    removedWorkers @20 :List(SavedRemovedWorker) $Client.since("0.6");
    certificates @21 :List(Client.CertificateRecord) $Client.since("0.7");
    service @22 :SavedService $Client.since("0.8");
    tally @23 :SavedTally $Client.since("0.8");
    hostPeriods @24 :List(Client.HostPeriod) $Client.since("0.8");  # of one host, oldest first
  }
}

struct SavedTotals {
  version @0 :UInt16;                # the cluster's; a controller of an older release refuses it
  applied @1 :UInt64;
  nowMs @2 :Int64;
  nextJob @3 :UInt64;
  finished @4 :UInt64;
  sessionFloor @5 :UInt64;
  schedulerEpoch @6 :UInt64;
  schedulerClientHi @7 :UInt64;
  schedulerClientLo @8 :UInt64;
  schedulerName @9 :Text;
  servedMs @10 :Int64;
  toNotify @11 :List(UInt64) $Client.since("0.3");   # ended jobs whose mail or webhook is still to be sent
  ledger @12 :SavedLedgerHead $Client.since("0.5");
  clusterId @13 :UInt64 $Client.since("0.6");  # with the next three: controller/state/tables/lineage.h
  founderId @14 :UInt64 $Client.since("0.6");
  restoredMs @15 :Int64 $Client.since("0.6");
  skippedIds @16 :List(UInt64) $Client.since("0.6");
  compatibility @17 :Client.Compatibility $Client.since("0.6");  # with the next one: controller/state/compat/meanings.h
  earlierCompatibility @18 :Client.Compatibility $Client.since("0.6");
  formerIds @19 :List(UInt64) $Client.since("0.6");  # controller/state/tables/lineage.h
  slurmRelease @20 :Text $Client.since("0.6");
  baseRelease @21 :Client.BaseRelease $Client.since("0.7");  # with the next one: controller/state/compat/meanings.h
  earlierBaseRelease @22 :Client.BaseRelease $Client.since("0.7");
  hostWeights @23 :List(Client.HostWeight) $Client.since("0.7");
  clusterName @24 :Text $Client.since("0.8");
  books @25 :SavedBooksHead $Client.since("0.8");
  lastBackupMs @26 :Int64 $Client.since("0.8");
}

struct SavedService { record @0 :Client.ServiceRecord; spec @1 :Client.JobSpec; }
struct SavedHost { host @0 :Client.Host; shrunk @1 :Bool; holder @2 :UInt64; }
struct SavedOutbox { host @0 :Text; seq @1 :UInt64; }
struct SavedRemovedWorker { host @0 :Text; instance @1 :UInt64; }
struct SavedBody { id @0 :UInt64; script @1 :Data; args @2 :List(Text); env @3 :List(Text); envId @4 :UInt64; }
struct SavedEnv { id @0 :UInt64; env @1 :List(Text); }

struct SavedJob {
  job @0 :Client.Job;                # with its body if bodyId is 0
  bodyId @1 :UInt64;
  requeueWanted @2 :Bool;
  envId @3 :UInt64;                  # of an environment that others have as well; 0: it is with the body
}

# A step on several hosts. A large one takes several records.
struct SavedStep {
  common @0 :SavedJob;               # what its rows have in common
  hosts @1 :Data;                    # a message with a SavedStepHosts, in the packed encoding
}
struct SavedStepHosts { hosts @0 :List(SavedStepHost); }
struct SavedStepHost {
  status @0 :Client.Job;             # without a spec; its id counts from common.job.arrayId
  cpus @1 :UInt32;
  timeLimitS @2 :UInt32;
}

# The usage ledger. controller/state/ledger/ documents the fields. Times without a unit are in seconds.
struct SavedLedgerKey { account @0 :Text; user @1 :Text; queue @2 :Text; }
struct SavedLedgerHead {
  beganMs @0 :Int64;
  keptFrom @1 :List(UInt32);
  nextKey @2 :SavedLedgerKey;
  nextColumn @3 :UInt32;
  corrections @4 :List(Client.LedgerCorrection) $Client.since("0.6");
  clockOffsetMs @5 :Int64 $Client.since("0.6");
}
struct SavedLedgerPoint { first @0 :UInt32; last @1 :UInt32; change @2 :UInt64; amount @3 :UInt64; }
struct SavedLedgerSeries { points @0 :List(SavedLedgerPoint); }
struct SavedLedgerLine { key @0 :SavedLedgerKey; gpuTypes @1 :List(Text); columns @2 :List(SavedLedgerSeries); reset @3 :UInt32; }
struct SavedLedgerSpan { from @0 :UInt32; to @1 :UInt32; }
struct SavedTallyKey { book @0 :Client.LedgerBook; names @1 :List(Text); }
struct SavedTally { key @0 :SavedTallyKey; names @1 :List(Text); columns @2 :List(SavedLedgerSeries); }
struct SavedBooksHead {
  began @0 :UInt32;
  recordedUntil @1 :UInt32;
  keptFrom @2 :List(UInt32);
  nextKey @3 :SavedTallyKey;
  periodsDeletedUntilMs @4 :Int64;
}
struct SavedMeter {
  job @0 :UInt64;
  key @1 :SavedLedgerKey;
  weights @2 :Text;
  rates @3 :List(UInt64);
  spans @4 :List(SavedLedgerSpan);
  earlierS @5 :UInt32;
  unseenS @6 :UInt32 $Client.since("0.6");
  unseenUntil @7 :UInt32 $Client.since("0.6");
  waivedS @8 :UInt32 $Client.since("0.6");
}

struct SavedSession {
  clientHi @0 :UInt64;
  clientLo @1 :UInt64;
  birth @2 :UInt64;
  usedMs @3 :Int64;
  lowest @4 :UInt64;
  results @5 :List(SavedResult);
  owner @6 :Text;                    # whose share of the sessions it uses up
  ownersFloor @7 :UInt64;            # births below this one are of clients of his that may have been forgotten
}

struct SavedResult {
  opSeq @0 :UInt64;
  status @1 :Int32;
  message @2 :Text;
  job @3 :UInt64;
  count @4 :UInt32;
  existing @5 :Bool;
  revision @6 :UInt64;
  epoch @7 :UInt64;
  active @8 :Bool;
  outboxApplied @9 :UInt64;
  itemStatus @10 :List(Int32);
  opHash @11 :UInt64;
  why @12 :Client.Why $Client.since("0.3");
  messageCode @13 :Client.Code $Client.since("0.5");
}

struct SavedKey { name @0 :Data; job @1 :UInt64; count @2 :UInt32; kept @3 :UInt32; bodyHash @4 :UInt64; }
struct SavedOrphan { removedMs @0 :Int64; name @1 :Data; }

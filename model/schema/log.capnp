@0xb61a7e02c94d83f5;
# What a command entry of the replicated log holds. Written by a primary, applied by every controller.
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("xce::wire");
using Client = import "client.capnp";

struct Entry {
  version @0 :UInt16;        # the newest that all controllers knew when it was proposed: docs/internals/storage.md
  timeMs @1 :Int64;          # the primary's wall clock when it proposed; apply clamps it to never go back
  commands @2 :List(Command);
  clockOffsetMs @3 :Int64 $Client.since("0.6");   # the sum of all steps of the cluster's clock; timeMs minus this is steady time
  servingSinceMs @4 :Int64 $Client.since("0.6");  # the steady time at which this primary took over; 0: not known
  clusterId @5 :UInt64 $Client.since("0.6");  # the cluster's ID from this entry on; 0: unchanged
  initialCompatibility @6 :Client.Compatibility $Client.since("0.6");  # if this entry raises the version to 0.6; unset: by the version before
  initialBaseRelease @7 :Client.BaseRelease $Client.since("0.7");  # likewise, if it raises the version to 0.7
  backupTaken @8 :Bool $Client.since("0.8");  # a client has just read a backup to its end
}

struct Command {
  clientIdHi @0 :UInt64;
  clientIdLo @1 :UInt64;
  opSeq @2 :UInt64;
  lowestUnanswered @3 :UInt64;
  birth @4 :UInt64;
  role @5 :Client.Role;      # identity of the connection, not a claim of the request
  user @6 :Text;
  uid @7 :UInt32;
  name @8 :Text;
  resent @9 :Bool;
  op @10 :Client.Op;
  opHash @11 :UInt64;
  groups @12 :List(Text);    # of the user, where a queue's access depends on them; looked up by the primary
  from @13 :Text;            # the address that the request came from, for the audit log
  filterMessage @14 :Text $Client.since("0.4");   # from the site's submit filter, for the user
  filterRejected @15 :Bool $Client.since("0.4");  # the command is refused, unless it repeats an earlier one
  originJob @16 :UInt64 $Client.since("0.5");  # see Request; 0 if the job belongs to another cluster
  originAttempt @17 :UInt32 $Client.since("0.5");
  withRoles @18 :Bool $Client.since("0.6");  # the user's roles apply: controller/state/tables/roles.h
  bearer @19 :Client.Bearer $Client.since("0.7");
  isOwner @20 :Bool $Client.since("0.7");  # a private cluster's owner, who has an apiserver's role for this command
  ownArrayId @21 :Bool $Client.since("0.8");  # see Job; the sender and the schedulers know such arrays
}

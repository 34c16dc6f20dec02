/*
 * The lease of a job that can restart (docs/internals/execution.md). Its first attempt runs on one
 * host, and its second on another. Time advances in ticks, and one tick is the primary's margin.
 *
 * Each of these switches removes one rule:
 *
 * -DNO_MARGIN         The primary waits only as long as the lease.
 * -DNO_JOIN_FIRST     The worker renews an expired lease before it has read the state.
 * -DNO_KILL_FIRST     It renews the lease before it has ordered its kills.
 * -DNO_ORDERS_FIRST   The shepherd continues a job without reading its orders again.
 * -DNO_RESTORE_WAIT   After a restore, the worker does not wait for the lost cluster's leases.
 */

#define NONE 0
#define LEASE 2

mtype = { RUNNING, PAUSED, KILLED, ASKED, GRANTED, JOINED, IN_STEP, READ_LEASE, READ_ORDERS };

/* The log, and the primary. */
bool given_up, unreachable, restored;
bool serving = true, connected = true;
byte silence;

/* The first host. A lease is the number of ticks until it expires. */
mtype first = RUNNING, worker = IN_STEP, heartbeat, shepherd;
byte lease = LEASE, offered_lease, restore_wait;
bool must_kill, kill_ordered, restore_noted, lease_was_valid;

/* The second host, whose heartbeats take no time. */
mtype second;
byte second_lease;

/* What really happened. XCE cannot read these. */
bool ever_given_up, continued;

#ifdef NO_MARGIN
#define WAIT LEASE
#else
#define WAIT (LEASE + 1)
#endif

#ifdef NO_JOIN_FIRST
#define KNOWS_STATE true
#else
#define KNOWS_STATE (worker == IN_STEP)
#endif

#ifdef NO_KILL_FIRST
#define HAS_ORDERED_KILLS true
#else
#define HAS_ORDERED_KILLS (!must_kill || kill_ordered)
#endif

#ifdef NO_RESTORE_WAIT
#define RESTORE_WAIT 0
#else
#define RESTORE_WAIT WAIT
#endif

#ifdef NO_ORDERS_FIRST
#define READS_ORDERS_AGAIN false
#else
#define READS_ORDERS_AGAIN true
#endif

#define count_down(ticks) ticks = (ticks > 0 -> ticks - 1 : 0)

/* The assumption about time: a shepherd or its guard acts within a tick. */
#define shepherds_have_acted \
  (shepherd == NONE && (first != RUNNING || lease > 0) && (second != RUNNING || second_lease > 0))

active proctype cluster() {
end:
  do
  :: d_step { shepherds_have_acted ->
       count_down(lease); count_down(offered_lease); count_down(second_lease);
       count_down(restore_wait);
       silence = (serving && silence < WAIT -> silence + 1 : silence) }

  /* The primary. Each change of the log is one committed entry. */
  :: d_step { serving && connected && heartbeat == ASKED -> heartbeat = GRANTED; silence = 0 }
  :: d_step { serving && silence > 0 && !unreachable ->
       printf("primary: the first host is unreachable\n");
       unreachable = true; connected = false }
  :: d_step { serving && unreachable && silence == WAIT && !given_up ->
       printf("primary: gives up the first attempt\n");
       given_up = true; ever_given_up = true }
  :: d_step { serving && given_up && !restored && second == NONE ->
       printf("primary: starts the second attempt\n");
       second = RUNNING; second_lease = LEASE }
  :: d_step { serving && !restored && (second == RUNNING || second == PAUSED) ->
       second = RUNNING; second_lease = LEASE }
  :: d_step { second == RUNNING && second_lease == 0 -> second = PAUSED }

  /* The first host's worker. It awaits each answer before its next request. */
  :: d_step { heartbeat == NONE && worker != NONE -> heartbeat = ASKED; offered_lease = LEASE }
  :: d_step { heartbeat == GRANTED ->
       if
       :: lease > 0 -> lease = (offered_lease > lease -> offered_lease : lease)
       :: lease == 0 && KNOWS_STATE && HAS_ORDERED_KILLS && restore_wait == 0 ->
          printf("worker: renews the expired lease\n");
          lease = offered_lease
       :: else
       fi;
       heartbeat = NONE; offered_lease = 0 }
  :: d_step { serving && !connected && heartbeat == NONE ->
       printf("worker: joins\n");
       connected = true; unreachable = false; silence = 0; worker = JOINED }
  :: d_step { serving && connected && worker == JOINED && heartbeat == NONE ->
       printf("worker: reads the state\n");
       worker = IN_STEP; must_kill = must_kill || given_up;
       restore_wait = (restored && !restore_noted && lease == 0 -> RESTORE_WAIT : restore_wait);
       restore_noted = restored }
  :: d_step { must_kill && !kill_ordered ->
       printf("worker: orders the kill\n");
       kill_ordered = true }

  /* Its shepherd. The worker can act between any two of these actions. */
  :: d_step { first == RUNNING && lease == 0 ->
       printf("shepherd: pauses the first attempt\n");
       first = PAUSED }
  :: d_step { first != KILLED && kill_ordered && shepherd == NONE -> first = KILLED }
  :: d_step { first == PAUSED && shepherd == NONE ->
       shepherd = READ_LEASE; lease_was_valid = lease > 0 }
  :: d_step { shepherd == READ_LEASE ->
       first = (kill_ordered && READS_ORDERS_AGAIN -> KILLED : first); shepherd = READ_ORDERS }
  :: d_step { shepherd == READ_ORDERS ->
       if
       :: first == PAUSED && lease_was_valid ->
          printf("shepherd: continues the first attempt\n");
          first = RUNNING; continued = true
       :: else
       fi;
       shepherd = NONE; lease_was_valid = false }

  /* Faults. A host that is cut off is one whose worker takes no action for a while. */
  :: d_step { heartbeat != NONE -> heartbeat = NONE; offered_lease = 0 }
  :: d_step { serving ->
       printf("fault: all controllers are down\n");
       serving = false; connected = false; silence = 0 }
  :: d_step { !serving ->
       printf("primary: is elected\n");
       serving = true }
  :: d_step { !serving && !restored ->
       printf("fault: a backup from the first attempt is restored\n");
       restored = true; given_up = false; unreachable = false }
  :: d_step { worker != NONE ->
       printf("fault: the worker crashes and restarts\n");
       worker = NONE; heartbeat = NONE; offered_lease = 0; connected = false;
       must_kill = false; restore_noted = false; restore_wait = 0 }
  od
}

ltl attempts_never_overlap { [] !(first == RUNNING && second == RUNNING) }
ltl current_attempt_is_never_killed { [] (first == KILLED -> ever_given_up) }

/* Each of these false claims shows that a good outcome is reachable. */
ltl never_continues { [] !continued }
ltl never_restarts { [] !(first == KILLED && second == RUNNING) }
ltl never_continues_after_restore { [] !(restored && second == PAUSED && first == RUNNING) }

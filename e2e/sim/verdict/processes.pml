/*
 * The processes and faults. verdict.pml defines the following first:
 *
 *   The controller   on_order(), on_script_report(report), on_step_end()
 *   srun             on_task_end(message), on_step_record()
 *   Conditions       REFUSES_STEPS, MARKS_TASK_ENDS, KILLS_PARENT_FIRST
 *
 * -DHEALTHY_FIRST_HOST  The first host never stops the script alone, and srun never crashes.
 * -DSET_E               The script is `set -e; srun task`.
 * -DLIVENESS            The faults may cease, and hosts may then stay silent.
 * -DNO_POLL             The shepherd decides without polling the script.
 * -DNO_GIVING_UP        The controllers may wait forever for a silent first host.
 */

#ifdef HEALTHY_FIRST_HOST
#define FIRST_HOST_FAULTS false
#else
#define FIRST_HOST_FAULTS true
#endif

#ifdef SET_E
#define ANY_SCRIPT false
#else
#define ANY_SCRIPT true
#endif

/*
 * What the log asks of a host, while that still matters there. A step that has ended in the log
 * must not continue.
 */
#define desired_first (stop_ordered && shepherd_can_decide -> STOPPING : NONE)
#define desired_second \
  (status[SECOND] != NONE || step_cause != NONE || (task != NONE && step_record == RUNNING) \
   -> NONE : (step_has_ended -> STOPPING : step_record))

/* What a host has recorded, and the log still lacks. */
#define first_report \
  (outcome != NONE || (status[FIRST] == STOPPING && verdict_logged) -> NONE : status[FIRST])
#define second_report (step_is_live -> status[SECOND] : NONE)

#define srun_is_alive (srun == REQUESTING || srun == RUNNING || srun == ASKING || srun == WAITING)
#define srun_has_returned (srun == SUCCEEDED || srun == FAILED)
#define shepherd_can_decide (verdict == NONE && !script_has_record)
#define step_can_be_stopped \
  (task != NONE && step_cause == NONE && status[SECOND] == NONE && !step_unsupervised)
#define nothing_has_happened (!stop_ordered && step_cause == NONE && task_stopped_by == NONE)

/* Polls the script. A script that the guard has killed counts as stopped. */
inline decide() {
#ifdef NO_POLL
  verdict = STOPPING;
#else
  verdict = (script == RUNNING || script == KILLED -> STOPPING : EXITED);
#endif
  to_host[FIRST] = NONE;
  if
  :: verdict == STOPPING -> status[FIRST] = STOPPING
  :: else
  fi;
  printf("shepherd: the verdict is %e\n", verdict)
}

inline exit_script(result, interrupted) {
  script = result;
  if
  :: interrupted -> observe(truth, INTERRUPTED)
  :: !(interrupted) && script == SUCCEEDED && verdict == NONE ->
     observe(truth, (nothing_has_happened -> FINISHED_FIRST : FINISHED))
  :: else
  fi
}

inline note_stopper(cause) { observe(task_stopped_by, (script == RUNNING -> cause : NONE)) }

inline end_step(end) {
  printf("controller: the step has ended: %e\n", end);
  step_record = end;
  on_step_end()
}

/* Resets what no longer matters once the script has a record. This keeps the search small. */
inline forget_first_host() {
  srun = KILLED; link = CLOSED; to_host[FIRST] = NONE;
  script_signalled = false; step_cut_short = false; task_stopped_by = NONE
}

/* Nothing that the script does after this can change its outcome. */
inline lose_script() {
  status[FIRST] = LOST; script = KILLED; verdict = STOPPING; truth = NONE;
  forget_first_host()
}

inline give_up_first_host() {
  printf("controller: gives up the first host\n");
  outcome = LOST;
  lose_script()
}

/* A record or report is sent again until it has had its effect. */
#define SEND(slot, host, message) \
  d_step { !silent[host] && message != NONE && slot[host] != message -> slot[host] = message }

/* What XCE must do. */
active proctype xce() {
end:
  do
  :: SEND(to_host, FIRST, desired_first)
  :: SEND(to_host, SECOND, desired_second)
  :: SEND(to_primary, FIRST, first_report)
  :: SEND(to_primary, SECOND, second_report)

  /* The controller. Each action is one committed entry. */
  :: d_step { to_primary[FIRST] != NONE ->
       if
       :: outcome == NONE -> on_script_report(to_primary[FIRST])
       :: else
       fi;
       to_primary[FIRST] = NONE }
  :: d_step { to_primary[SECOND] != NONE ->
       if
       :: step_is_live -> end_step(to_primary[SECOND])
       :: else
       fi;
       to_primary[SECOND] = NONE }
  :: d_step { srun == REQUESTING && !stop_ordered && !REFUSES_STEPS ->
       printf("controller: starts the step\n");
       step_record = RUNNING; srun = RUNNING }
  :: d_step { srun == REQUESTING && REFUSES_STEPS ->
       printf("controller: refuses the step\n");
       srun = FAILED; observe(step_cut_short, true) }
  :: d_step { step_record == RUNNING && (verdict_logged || outcome != NONE) ->
       printf("controller: stops the step\n");
       step_record = STOPPING }
#ifndef NO_GIVING_UP
  :: d_step { silent[FIRST] && outcome == NONE -> give_up_first_host() }
#endif
  :: d_step { silent[SECOND] && step_is_live -> end_step(LOST) }

  /* The script's shepherd. The script can exit between any two of these actions. */
  :: d_step { shepherd_can_decide && (to_host[FIRST] == STOPPING || srun == ASKING) -> decide() }
  :: d_step { shepherd_can_decide && script != RUNNING ->
       verdict = (script == KILLED -> STOPPING : EXITED);
       printf("shepherd: reaps the script; the verdict is %e\n", verdict) }
  :: d_step { verdict == STOPPING && script == RUNNING && !script_signalled && !script_has_record ->
       printf("shepherd: signals the script\n");
       script_signalled = true }
  :: d_step { script == RUNNING && script_signalled ->
       printf("script: saves and exits with 0\n");
       exit_script(SUCCEEDED, true) }
  :: d_step { verdict != NONE && script != RUNNING && !script_has_record ->
       status[FIRST] = (verdict == STOPPING -> STOPPED
                                             : (script == SUCCEEDED -> COMPLETED : FAILED));
       printf("shepherd: kills what the script has left, and records %e\n", status[FIRST]);
       forget_first_host() }

  /* srun. It also returns if the shepherd dies instead of answering. */
  :: d_step { srun == RUNNING && link != OPEN && link != CLOSED && !silent[SECOND] ->
       printf("srun: xce_step reports %e\n", link);
       on_task_end(link); link = CLOSED }
  :: d_step { srun == RUNNING && step_has_ended && !silent[FIRST] ->
       printf("srun: has only the step's record, %e\n", step_record);
       on_step_record(); link = CLOSED }
  :: d_step { srun == ASKING && !shepherd_can_decide -> return_from_srun(FAILED) }
  :: d_step { srun == WAITING && (!stop_ordered || REFUSES_STEPS) -> return_from_srun(FAILED) }
  :: d_step { srun == RUNNING && script_signalled && link == OPEN && step_can_be_stopped ->
       printf("srun: passes SIGTERM on\n");
       step_cause = ORDER }

  /* The second host: its worker, the step's shepherd, and xce_step. */
  :: d_step { to_host[SECOND] == RUNNING && task == NONE && status[SECOND] == NONE ->
       task = RUNNING; to_host[SECOND] = NONE }
  :: d_step { to_host[SECOND] == STOPPING && task == NONE && status[SECOND] == NONE ->
       status[SECOND] = ORDER; to_host[SECOND] = NONE }
  :: d_step { to_host[SECOND] == STOPPING && step_can_be_stopped ->
       step_cause = (step_record == LOST -> SHUTDOWN : ORDER); to_host[SECOND] = NONE }
  :: d_step { task == RUNNING && step_cause != NONE && !step_unsupervised ->
       printf("task: is stopped (%e), saves and exits with 0\n", step_cause);
       task = SAVED; note_stopper(step_cause) }
  :: d_step { has_ended(task) && link == OPEN ->
       link = (MARKS_TASK_ENDS && step_cause != NONE -> step_cause
                                                      : (task == KILLED -> FAILED : SUCCEEDED)) }
  :: d_step { has_ended(task) && link != OPEN && status[SECOND] == NONE ->
       status[SECOND] = (step_unsupervised -> LOST
                                            : (step_cause == NONE -> COMPLETED : step_cause));
       step_unsupervised = false; to_host[SECOND] = NONE }
  :: d_step { step_unsupervised && link == OPEN ->
       printf("second host: kills xce_step\n");
       link = CLOSED }
  :: d_step { step_unsupervised && task == RUNNING && (link != OPEN || !KILLS_PARENT_FIRST) ->
       printf("second host: kills the task\n");
       task = KILLED; note_stopper(SHUTDOWN) }
  od
}

#define LOSE(slot, host) \
  d_step { slot[host] != NONE -> printf("fault: %e is lost\n", slot[host]); slot[host] = NONE }

/* Shepherds outlive their worker, which reads their status files again when it restarts. */
#define CRASH_WORKER(host)                                                   \
  d_step { to_host[host] != NONE || to_primary[host] != NONE ->              \
    printf("fault: the worker of host %d crashes and restarts\n", host + 1); \
    to_host[host] = NONE; to_primary[host] = NONE }

/* What may happen, but need not: the job's own actions, the causes of stops, and faults. */
active proctype environment() {
  do
  /* The job. */
  :: d_step { script == RUNNING && srun == NONE -> srun = REQUESTING }
  :: d_step { task == RUNNING ->
       printf("task: finishes\n");
       task = SUCCEEDED }
  :: d_step { script == RUNNING && srun_has_returned ->
       printf("script: exits with the status of srun\n");
       exit_script(srun, script_signalled || step_cut_short) }
  :: d_step { ANY_SCRIPT && script == RUNNING && srun == FAILED ->
       printf("script: ignores the status of srun, and exits with 0\n");
       exit_script(SUCCEEDED, script_signalled || step_cut_short) }
  :: d_step { ANY_SCRIPT && script == RUNNING && !srun_has_returned && !script_signalled ->
       printf("script: finishes without waiting for a step\n");
       exit_script(SUCCEEDED, false) }
  :: d_step { ANY_SCRIPT && script == RUNNING && task_stopped_by == ORDER ->
       printf("script: sees the task end through a pipe, and exits with 0\n");
       exit_script(SUCCEEDED, true) }
  :: d_step { ANY_SCRIPT && script == RUNNING && task == SAVED && task_stopped_by == SHUTDOWN ->
       printf("script: sees the task end through a pipe, and exits with 0\n");
       exit_script(SUCCEEDED, script_signalled);
       observe(truth, (script_signalled -> INTERRUPTED : BYPASSED)) }

  /* Stops. SHUTDOWN also represents a restore and the death of a guard. */
  :: d_step { !stop_ordered && outcome == NONE ->
       printf("controller: orders a stop\n");
       on_order() }
  :: d_step { FIRST_HOST_FAULTS && shepherd_can_decide && script == RUNNING ->
       printf("first host: shuts down, or the time limit expires\n");
       decide() }
  :: d_step { step_can_be_stopped ->
       printf("second host: shuts down\n");
       step_cause = SHUTDOWN }
  :: d_step { step_can_be_stopped ->
       printf("second host: the job's time limit expires\n");
       step_cause = JOB_LIMIT }
  :: d_step { step_can_be_stopped ->
       printf("second host: the step's own time limit expires\n");
       step_cause = STEP_LIMIT }
  :: d_step { task == RUNNING && link == CLOSED && step_can_be_stopped ->
       printf("xce_step: gives up srun, and stops the task\n");
       task = SAVED; note_stopper(SHUTDOWN) }

  /* Faults. A process that is down for a while is a process that takes no action for a while. */
  :: LOSE(to_host, FIRST)
  :: LOSE(to_host, SECOND)
  :: LOSE(to_primary, FIRST)
  :: LOSE(to_primary, SECOND)
  :: CRASH_WORKER(FIRST)
  :: CRASH_WORKER(SECOND)
  :: d_step { to_primary[FIRST] != NONE || to_primary[SECOND] != NONE ->
       printf("fault: a failover loses the reports that were not committed\n");
       to_primary[FIRST] = NONE; to_primary[SECOND] = NONE }
  :: d_step { outcome == NONE -> give_up_first_host() }
  :: d_step { step_is_live -> end_step(LOST) }
  :: d_step { task != NONE && link != CLOSED ->
       printf("fault: the link to srun breaks for good\n");
       link = CLOSED }
  :: d_step { !script_has_record ->
       printf("fault: the script's shepherd crashes\n");
       lose_script() }
  :: d_step { task != NONE && status[SECOND] == NONE && !step_unsupervised ->
       printf("fault: the step's shepherd crashes\n");
       step_unsupervised = true }
  :: d_step { FIRST_HOST_FAULTS && srun_is_alive ->
       printf("fault: srun crashes\n");
       srun = FAILED; link = CLOSED }
  :: d_step { FIRST_HOST_FAULTS && script == RUNNING ->
       printf("fault: the script's shepherd is killed; the guard kills the script\n");
       exit_script(KILLED, true) }
  :: d_step { FIRST_HOST_FAULTS && !KILLS_PARENT_FIRST && ANY_SCRIPT && srun_is_alive ->
       printf("fault: the script's shepherd is killed; the guard kills srun first\n");
       return_from_srun(FAILED); link = CLOSED }

#ifdef LIVENESS
  :: atomic { printf("environment: the faults cease\n");
       if
       :: skip
       :: silent[FIRST] = true
       :: silent[SECOND] = true
       :: silent[FIRST] = true; silent[SECOND] = true
       fi;
       calm = true;
       break }
#endif
  od
}

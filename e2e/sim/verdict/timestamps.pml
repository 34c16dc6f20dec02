/*
 * The protocol that the daemons use: controller/state/operations/jobs/lost_steps_0_6.h. A script that
 * exits with 0 counts as stopped if its exit is dated after the loss of a step to the stop.
 *
 * Only the distance between those two times matters, so the model chooses it when the second event
 * happens. The margin of 100 ms is for steps on the script's host, and does not apply here.
 *
 * -DEXACT_CLOCKS  The first host knows the cluster time exactly.
 * -DPROMPT_DATE   The exit is dated when it happens. The shepherd dates it after its cleanup.
 */

#include "state.pml"

#define ACTION atomic /* the clocks make choices within an action */
#define REFUSES_STEPS (stop_ordered || outcome != NONE)
#define REPORTS_VERDICT false
#define MARKS_TASK_ENDS false
#define KILLS_PARENT_FIRST true

#define SKEW_MS 45
#define NEAR_MS 10
#define PAUSE_MS 250 /* kLostStepPauseMs, the shortest of srun's waits */

bool loss_dated, exit_dated;
bool srun_paused;         /* between the loss and its return */
short exit_after_loss_ms; /* by the two clocks, once both events are dated */

inline add_skew() {
#ifdef EXACT_CLOCKS
  skip
#else
  if
  :: skip
  :: exit_after_loss_ms = exit_after_loss_ms - SKEW_MS; printf("clocks: the host is behind\n")
  :: exit_after_loss_ms = exit_after_loss_ms + SKEW_MS; printf("clocks: the host is ahead\n")
  fi
#endif
}

inline date_loss() {
  if
  :: !loss_dated && exit_dated && outcome == NONE ->
     if
     :: exit_after_loss_ms = -NEAR_MS
     :: exit_after_loss_ms = -PAUSE_MS
     fi;
     add_skew()
  :: else
  fi;
  loss_dated = true
}

inline date_exit() {
  if
  :: loss_dated ->
     if
     :: !srun_paused -> exit_after_loss_ms = NEAR_MS
     :: exit_after_loss_ms = PAUSE_MS
     fi;
     add_skew()
  :: else
  fi;
  exit_dated = true
}

#ifdef PROMPT_DATE
inline on_script_exit() { date_exit() }
inline on_exit_record() { skip }
#else
inline on_script_exit() { skip }
inline on_exit_record() { date_exit() }
#endif

/* stop_attempt(): with --grace, the steps are stopped at once, and otherwise after the script. */
inline on_order() {
  stop_ordered = true;
  if
  :: step_record == RUNNING ->
     printf("controller: stops the step at once, for --grace\n");
     step_record = STOPPING; date_loss()
  :: skip
  fi
}

inline on_step_refused() { date_loss(); srun_paused = true }

/* end_reported() and settle_stopped_step(). A step that times out does not affect its job. */
inline on_step_end() {
  if
  :: outcome == NONE && (step_record == LOST || step_record == LEASE) ->
     stop_ordered = true; date_loss()
  :: step_record == COMPLETED -> loss_dated = false; exit_after_loss_ms = 0
  :: else
  fi
}

/* end_script() */
inline on_script_report(report) {
  outcome = (report != LOST && loss_dated && exit_after_loss_ms >= 0 -> STOPPED : report);
  printf("controller: logs %e; the outcome is %e\n", report, outcome)
}

/*
 * srun returns the task's status. It first waits 2 s for the step's record, and up to 60 s for the
 * script's SIGTERM if that record shows a stop. Each wait can expire.
 */
inline on_task_end(message) { srun_paused = loss_dated; return_from_srun(message) }
inline on_step_record() { srun_paused = loss_dated; return_from_srun(FAILED) }

#include "processes.pml"

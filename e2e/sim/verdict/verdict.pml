/*
 * The verdict protocol of README.md.
 *
 * -DNO_RULE_1 to -DNO_RULE_5 each remove one rule. -DNO_WAITING removes the second half of rule 2,
 * and -DNO_RULE_2 the first.
 */

#include "state.pml"

#ifdef NO_WAITING
#define REFUSES_STEPS (stop_ordered || verdict_logged || outcome != NONE)
#else
#define REFUSES_STEPS (verdict_logged || outcome != NONE || (stop_ordered && !shepherd_can_decide))
#endif

#ifdef NO_RULE_3
#define MARKS_TASK_ENDS false
#else
#define MARKS_TASK_ENDS true
#endif

#ifdef NO_RULE_5
#define KILLS_PARENT_FIRST false
#else
#define KILLS_PARENT_FIRST true
#endif

inline on_order() {
#ifdef NO_RULE_1
  verdict_logged = true; /* the controller decides */
#endif
#ifdef NO_RULE_2
  step_record = (step_record == RUNNING -> STOPPING : step_record);
#endif
  stop_ordered = true
}

inline on_script_report(report) {
  if
  :: report == STOPPING -> verdict_logged = true
  :: else -> outcome = (verdict_logged && report != LOST -> STOPPED : report)
  fi;
  printf("controller: logs %e; the outcome is %e\n", report, outcome)
}

inline on_step_end() {
  if
  :: outcome == NONE &&
     (step_record == LOST || step_record == SHUTDOWN || step_record == JOB_LIMIT) ->
     on_order()
  :: else
  fi
}

inline on_task_end(message) {
  if
  :: message == SUCCEEDED || message == FAILED -> return_from_srun(message)
  :: message == STEP_LIMIT -> return_from_srun(FAILED)
  :: message == ORDER && script_signalled -> return_from_srun(SUCCEEDED)
  :: message == ORDER && !script_signalled -> return_from_srun(FAILED)
  :: else -> srun = ASKING
  fi
}

inline on_step_record() {
#ifdef NO_RULE_4
  return_from_srun(FAILED)
#else
  if
  :: step_record == COMPLETED -> srun = ASKING
  :: else -> srun = WAITING
  fi
#endif
}

#include "processes.pml"

/* LOST is always possible, but only if the first host is given up or its shepherd crashes. */
#define has_own_outcome (outcome != NONE && outcome != LOST)
#define has_finished (truth == FINISHED || truth == FINISHED_FIRST)

ltl safety {
  [] ((truth == INTERRUPTED && has_own_outcome -> outcome == STOPPED) &&
      (has_finished && has_own_outcome -> outcome == COMPLETED) &&
      (srun == SUCCEEDED -> task == SUCCEEDED || verdict == STOPPING) &&
      (verdict_logged -> verdict == STOPPING))
}

ltl every_stop_ends { [] (calm && stop_has_begun -> <> (outcome != NONE && !step_is_live)) }

/* The limit of the protocol. This claim is false. */
ltl bypassed_never_completes { [] !(truth == BYPASSED && outcome == COMPLETED) }

/* Each of these false claims shows that a good outcome is reachable. */
#define is_saved(cause) (task == SAVED && step_record == cause)
ltl never_completes { [] !(outcome == COMPLETED && step_record == COMPLETED) }
ltl never_completes_after_order { [] !(outcome == COMPLETED && truth == FINISHED && stop_ordered) }
ltl never_stops_on_order { [] !(outcome == STOPPED && stop_ordered && is_saved(ORDER)) }
ltl never_stops_through_srun { [] !(outcome == STOPPED && !stop_ordered && task == SAVED) }
ltl never_fails_at_step_limit { [] !(outcome == FAILED && is_saved(STEP_LIMIT)) }

/* The state of one attempt, and the properties that the protocol is checked against. */

#define NONE 0
#define FIRST 0  /* the host of the script and srun */
#define SECOND 1 /* the host of the step */

mtype = {
  RUNNING, SUCCEEDED, FAILED, SAVED, KILLED, /* processes; SAVED: exited with 0 when stopped */
  REQUESTING, ASKING, WAITING,               /* srun */
  OPEN, CLOSED,                              /* the link from xce_step to srun */
  STOPPING, EXITED,                          /* verdicts */
  COMPLETED, STOPPED, LOST,                  /* outcomes, with FAILED; STOPPED may run again */
  ORDER, SHUTDOWN, JOB_LIMIT, STEP_LIMIT,    /* why a step is stopped */
  FINISHED_FIRST, FINISHED, INTERRUPTED, BYPASSED
};

/* The replicated log. It survives every fault. */
bool stop_ordered;
bool verdict_logged; /* the verdict STOPPING */
mtype step_record;   /* RUNNING, STOPPING, or the step's end: COMPLETED, LOST or a cause */
mtype outcome;

/* Messages in flight, until the shepherd acts on them or the primary commits them. */
mtype to_host[2], to_primary[2];
mtype link = OPEN; /* or the task's end in flight: SUCCEEDED, FAILED or a cause */

/* The shepherds' status files. They survive a worker's crash. */
mtype status[2];

/* The first host. */
mtype script = RUNNING, srun, verdict;
bool script_signalled;

/* The second host. */
mtype task, step_cause;
bool step_unsupervised; /* its shepherd has crashed */

/* Set once, when the faults cease. A silent host never sends or receives again. */
bool calm, silent[2];

/*
 * What really happened. XCE cannot read these variables, and the search for liveness omits them.
 *
 * FINISHED        The script exited with 0 on its own, before its shepherd began to stop it.
 * FINISHED_FIRST  The same, and also before any order and before any signal to the task.
 * INTERRUPTED     The script exited because the job's stop signalled it, or cut its step short.
 * BYPASSED        The script saw, without srun, that the second host had stopped the task alone.
 */
mtype truth;
mtype task_stopped_by;
bool step_cut_short; /* when srun returned */

#ifdef LIVENESS
#define observe(variable, value) skip
#else
#define observe(variable, value) variable = value
#endif

#define has_ended(process) (process != NONE && process != RUNNING)
#define step_is_live (step_record == RUNNING || step_record == STOPPING)
#define step_has_ended (step_record != NONE && !step_is_live)
#define script_has_record (status[FIRST] != NONE && status[FIRST] != STOPPING)
#define stop_has_begun \
  (stop_ordered || verdict == STOPPING || step_cause == SHUTDOWN || step_cause == JOB_LIMIT)

/* A step's own time limit is not a stop of the job: the script decides what follows. */
inline return_from_srun(result) {
  srun = result;
  observe(step_cut_short, (task != SUCCEEDED && step_cause != STEP_LIMIT));
  printf("srun: returns %e\n", srun)
}

ltl unfinished_never_completes { [] !(truth == INTERRUPTED && outcome == COMPLETED) }
ltl finished_never_runs_again { [] !(truth == FINISHED_FIRST && outcome == STOPPED) }

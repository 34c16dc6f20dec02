// What can be done to jobs.
import { make } from "./dom.js";
import { proposeJobChange } from "./job_change.js";

export const VERBS = {
  hold: "Hold",
  release: "Release",
  suspend: "Suspend",
  resume: "Resume",
  requeue: "Requeue",
  kill: "Kill",
};
const fitting = (state) =>
  ({
    PENDING: ["hold", "kill"],
    HELD: ["release", "kill"],
    STARTING: ["kill"],
    RUNNING: ["suspend", "requeue", "kill"],
    SUSPENDED: ["resume", "kill"],
  })[state] || ["requeue"];
const OUTCOME = {
  hold: "Held jobs do not start until they are released.",
  release: "Released jobs become eligible to start.",
  suspend: "Suspended jobs are paused and keep their memory.",
  resume: "Resumed jobs continue from where they were paused.",
  requeue: "Requeued jobs are stopped if they are running, and start again from the beginning.",
  kill:
    "Running processes get SIGTERM, then SIGKILL. This cannot be undone. " +
    "Jobs that wait for a killed job to succeed will not start.",
};

// Buttons for what can be done to a job or an array whose tasks are in these states. `what` has its title, and what will be touched.
export const actions = (states, id, what, path, more) =>
  make(
    "p",
    { class: "actions" },
    Object.keys(VERBS)
      .filter((action) => states.some((state) => fitting(state).includes(action)))
      .map((action) =>
        make(
          "button",
          {
            type: "button",
            class: action === "kill" && "danger",
            onclick: () =>
              proposeJobChange(
                `${VERBS[action]} ${what.title}?`,
                [make("p", {}, what.touches), make("p", {}, OUTCOME[action])],
                VERBS[action],
                () => [{ action, [path === "jobs" ? "ids" : "arrays"]: [id] }],
              ),
          },
          VERBS[action],
        ),
      ),
    more,
  );

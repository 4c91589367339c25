import type { Rules } from "./rule.ts";

/** The faults that the scheduler finds in a service. */
export const PLACEMENT_RULES = {
  "rolling-out": {
    severity: "note",
    fails: "cluster",
    meaning: "A release is rolling out.",
    advice: "Wait. `cell status --all` shows the progress.",
  },
  "canary-running": {
    severity: "note",
    meaning: "A release runs as a canary.",
    advice: "Wait. After the time of `--observe`, the release rolls out or is undone by itself.",
  },
  "no-release": {
    severity: "warning",
    fails: "cluster",
    meaning: "The first release of a service has failed.",
    advice: "Repair the error in `cell logs SERVICE`, and deploy again.",
  },
  "no-node-fits": {
    severity: "warning",
    fails: "cluster",
    meaning: "No node meets the conditions of a service.",
    advice: "Change `where`, or give a node what the finding names.",
  },
  "replica-missing": {
    severity: "warning",
    fails: "cluster",
    meaning: "A node that should run a replica cannot be reached.",
    advice: "Bring the node back, or wait until the cluster replaces it.",
  },
  "replica-skipped": {
    severity: "warning",
    fails: "cluster",
    meaning: "A node does not take the service's release.",
    advice: "Repair the cause that the finding gives on that node.",
  },
  "replica-failed": {
    severity: "warning",
    fails: "cluster",
    meaning: "The service's release fails on a node.",
    advice: "Read `cell logs SERVICE --on NODE`.",
  },
  "replica-starting": {
    severity: "warning",
    fails: "cluster",
    meaning: "A replica waits or starts.",
    advice: "Wait, or read `cell logs SERVICE --on NODE`.",
  },
  "data-moving": {
    severity: "warning",
    fails: "cluster",
    meaning: "A service's data is being copied to its next node.",
    advice: "Wait. `cell data SERVICE` shows the copies.",
  },
  "files-awaited": {
    severity: "warning",
    fails: "cluster",
    meaning: "A service waits for a node that has its files.",
    advice: "Bring that node back. Going on without it can lose writes.",
  },
  "files-forked": {
    severity: "warning",
    fails: "cluster",
    meaning: "Two sets of a service's files have taken writes.",
    advice: "Copy what you need from the unused set, and move that set away.",
  },
  "not-adopted": {
    severity: "warning",
    isPerNode: true,
    meaning: "A node runs a service of its own, which the cluster cannot adopt. Commands there reach only that node.",
    advice: "Do what the finding says. Usually two nodes run different code, variables or secrets under one name.",
  },
  "secrets-not-merged": {
    severity: "warning",
    fails: "cluster",
    meaning: "A service's release lacks the last change of a secret.",
    advice: "Repair the cause that the finding gives, and check `cell secret ls SERVICE`.",
  },
  "kept-note": {
    severity: "note",
    meaning: "Something happened that is no fault now, such as an undone release or a start without data.",
    advice: "Check that the result is what you want.",
  },
} satisfies Rules;

/** The faults that show when all nodes are asked. */
export const CLUSTER_RULES = {
  "node-failed": {
    severity: "problem",
    fails: "cluster",
    meaning: "The cluster has no sign of life from a node.",
    advice: "Check its power and network. If it is gone for good, run `cell members remove NODE`.",
  },
  "node-silent": {
    severity: "warning",
    fails: "cluster",
    meaning: "A node's agent does not answer from here.",
    advice: "Run `cell health` and `cell doctor` on that node.",
  },
  "node-drained": {
    severity: "note",
    meaning: "A drained node cannot be reached.",
    advice: "When its maintenance is over, start it and run `cell drain NODE --undo`.",
  },
  "node-unmanaged": {
    severity: "note",
    meaning: "A node refuses questions from this one.",
    advice: "Ask on a node that is among its `managers`.",
  },
  "records-refused": {
    severity: "note",
    meaning: "This node has refused records about services.",
    advice: "Read `cell logs nucleus`, and check the versions in `cell members`.",
  },
  "agent-silent": {
    severity: "problem",
    fails: "node",
    meaning: "This node's agent hangs, or does not run.",
    advice:
      "Read `cell logs nucleus`. If the agent hangs, end its process with `kill -9 PID`. Then run `cell up`, unless systemd starts it.",
  },
} satisfies Rules;

/** The faults that show only when all nodes are watched over time. */
export const DASHBOARD_RULES = {
  "instance-silent": {
    severity: "warning",
    meaning: "An instance has not answered several polls.",
    advice: "Look for blocking work with `cell top` and `cell logs SERVICE`.",
  },
  "instance-restarted": {
    severity: "past",
    meaning: "An instance had to be started again in the last minute.",
    advice: "`cell logs SERVICE` says why it ended.",
  },
  "service-lost": {
    severity: "problem",
    meaning: "All instances of a service were on failed nodes.",
    advice: "Bring a node back. With `--keep`, the cluster replaces such instances.",
  },
  "service-short": {
    severity: "problem",
    meaning: "Fewer replicas of a service answer than it should have.",
    advice: "`cell health --all` gives the cause.",
  },
  "service-stopped": {
    severity: "problem",
    isQuiet: true,
    meaning: "Requests need a service that is stopped.",
    advice: "Run `cell restart SERVICE`.",
  },
  "calls-failing": {
    severity: "problem",
    meaning: "An instance fails at least 5% of its calls.",
    advice: "Read `cell logs SERVICE`. After a deploy, `cell rollback SERVICE` goes back.",
  },
  "some-calls-failing": {
    severity: "warning",
    meaning: "An instance fails at least 1% of its calls.",
    advice: "Read `cell logs SERVICE`.",
  },
  "calls-failed": {
    severity: "past",
    meaning: "A service had failed calls a moment ago.",
    advice: "Read `cell logs SERVICE`.",
  },
  "calls-refused": {
    severity: "warning",
    meaning: "A service answers nearly all calls with an error.",
    advice: "Check the callers' arguments, and the service's `[cell.access]`.",
  },
  "calls-slow": {
    severity: "warning",
    isQuiet: true,
    meaning: "Calls take far longer than usual.",
    advice: "Look at the load in `cell top`, and at the dashboard's traces.",
  },
} satisfies Rules;

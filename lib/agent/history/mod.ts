/**
 * Records the things that this node does and sees, for `cell history`. `lib/service/history` stores and merges them.
 *
 * | source           | entries                                                         |
 * | ---------------- | --------------------------------------------------------------- |
 * | `requests.ts`    | deploys, rollbacks, secrets and other changes asked of the node |
 * | `failures.ts`    | crashes, and releases that failed here                          |
 * | `agent_runs.ts`  | the agent's starts, with reboots, power cuts and upgrades       |
 * | `members.ts`     | other nodes that are lost, shut down, back or upgraded          |
 * | `kept.ts`        | the releases, moves and failovers of services              |
 * | `findings.ts`    | findings that open and close                                    |
 *
 * A node at rest writes nothing. So it cannot know when its power was cut, and the other nodes supply that time.
 * No failure of the history fails a request or stops the agent.
 */
export { crashEntry, undoneEntry } from "./failures.ts";
export { HistoryRecorder } from "./recorder.ts";
export { type Change, recordingRequests } from "./requests.ts";

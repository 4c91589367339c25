import { expect, test } from "bun:test";
import { describeEntry } from "../../service/history/mod.ts";
import { type AgentRun, type AgentStart, startEntries } from "./agent_runs.ts";

const RUN = { version: "0.4.0", binaryBytes: 1, bootId: "new" };

test.each<[string, Partial<AgentRun> | undefined, Partial<AgentStart>]>([
  ["started after a reboot (away for 60 s)", { bootId: "old", stoppedAtMs: 0 }, {}],
  ["started after a shutdown", { stoppedAtMs: 0 }, {}],
  ["a power cut, a reset or a crash of the machine; it last logged 50 s earlier", { bootId: "old" }, {
    lastLogAtMs: 10_000,
  }],
  ["had crashed or was killed", {}, { hasWorkers: true }],
  ["Cell went from 0.3.0 to 0.4.0", { version: "0.3.0" }, { isResumed: true }],
  ["another build of 0.4.0", { binaryBytes: 2 }, {}],
  ["from a version without a history", undefined, { isResumed: true }],
])("a start says: %s", (text, before, given) => {
  const start = { isResumed: false, hasWorkers: false, lastLogAtMs: undefined, ...given };
  const entries = startEntries("ann", before && { ...RUN, ...before }, RUN, start, new Date(60_000));
  expect(describeEntry(entries.at(-1)!)).toContain(text);
});

import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import type { WriteCoverage } from "../../service/agent_api/mod.ts";
import { PATIENCE_MS, WriteConfirmer } from "./write_confirmer.ts";

let syncs: string[];
let isSoleCopy: boolean;
let answer: PromiseWithResolvers<WriteCoverage>;
let confirmer: WriteConfirmer;

beforeEach(() => {
  jest.useFakeTimers();
  syncs = [];
  isSoleCopy = true;
  answer = Promise.withResolvers();
  confirmer = new WriteConfirmer({
    agent: {
      sync: () => (syncs.push("agent"), answer.promise),
      syncBlocking: () => {
        syncs.push("blocked");
        throw new CellError("DEADLINE_EXCEEDED", "frozen");
      },
    },
    disk: { sync: () => Promise.resolve(void syncs.push("disk")), syncBlocking: () => void syncs.push("disk") },
    isSoleCopy: () => isSoleCopy,
  });
});
afterEach(() => void jest.useRealTimers());

function syncPastPatience(): Promise<WriteCoverage> {
  const synced = confirmer.sync();
  jest.advanceTimersByTime(PATIENCE_MS);
  return synced;
}

test("a sole copy waits for a frozen agent once, and again as soon as another copy may count", async () => {
  await syncPastPatience();
  await confirmer.sync();
  expect(syncs.splice(0)).toEqual(["agent", "disk", "disk"]);

  isSoleCopy = false;
  const synced = syncPastPatience();
  jest.useRealTimers();
  setImmediate(() => answer.reject(new Error("it has not reached bob")));
  await expect(synced).rejects.toThrow("bob");
  expect(syncs).toEqual(["agent"]);
});

test("the agent's refusal holds for a sole copy too", async () => {
  answer.reject(new Error("the disk has failed"));
  await expect(confirmer.sync()).rejects.toThrow("the disk has failed");
});

test("a frozen agent blocks a sole copy once, and fails the blocking sync of any other", () => {
  confirmer.syncBlocking();
  confirmer.syncBlocking();
  expect(syncs).toEqual(["blocked", "agent", "disk", "disk"]);
  isSoleCopy = false;
  expect(() => confirmer.syncBlocking()).toThrow("frozen");
});

import { expect, mock, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { SECOND } from "../../base/mod.ts";
import { eachInHome } from "../../base/testing/mod.ts";
import { RELEASE, SETTINGS } from "../state/testing/sample_state.ts";
import { StateFolder } from "../state/testing/state_folder.ts";
import { Supervisor, type SupervisorOptions } from "./supervisor.ts";

eachInHome((folder) => mkdirSync(`${folder}/home`, { mode: 0o700 }));

test("a worker's start waits until the node's copy is idle", async () => {
  using folder = new StateFolder();
  const store = folder.open();
  store.create("hello", { ...SETTINGS, minReplicas: 1 }, RELEASE);
  const operation = Promise.resolve();
  const waits = [operation];
  const environmentOf = mock(() => {
    throw new Error("this test starts no process");
  });
  const supervisor = new Supervisor({
    store,
    environmentOf,
    leases: () => ({ startWait: () => waits.pop() }),
    images: { missingFor() {} },
    clusterScope: () => ({ names: () => [], settingsOf() {} }),
    inProcessRoles: [],
    heartbeatMs: SECOND,
    isOff: () => false,
    onReloaded() {},
    log() {},
  } as unknown as SupervisorOptions);
  await using _ending = { [Symbol.asyncDispose]: () => supervisor.end(SECOND) };
  supervisor.begin();
  expect(environmentOf).not.toHaveBeenCalled();
  await operation;
  expect(environmentOf).toHaveBeenCalledTimes(1);
});

import { expect, mock, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { SECOND } from "../../base/mod.ts";
import { eachInHome } from "../../base/testing/mod.ts";
import { RELEASE, SETTINGS } from "../../state/testing/sample_state.ts";
import { StateFolder } from "../../state/testing/state_folder.ts";
import type { SupervisorOptions } from "./supervision.ts";
import { Supervisor } from "./supervisor.ts";

eachInHome((folder) => mkdirSync(`${folder}/home`, { mode: 0o700 }));

test.each([false, true])("a start waits until the copy is idle; stopped meanwhile: %p", async (isStopped) => {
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
  if (isStopped) supervisor.applyUnstored("hello", { ...supervisor.deployed.get("hello")!, stopped: true });
  await operation;
  expect(environmentOf).toHaveBeenCalledTimes(isStopped ? 0 : 1);
  expect(supervisor.core.instances()).toHaveLength(isStopped ? 0 : 1);
});

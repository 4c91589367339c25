import { expect, test } from "bun:test";
import { eachInHome } from "../../base/testing/mod.ts";
import { initHome, stateFile } from "../../host/home/mod.ts";
import type { LocalServices } from "../services/mod.ts";
import { samplePackage } from "../services/testing/sample_package.ts";
import { settingsOf, StateStore, type StoredSettings } from "../../state/mod.ts";
import { RELEASE, SETTINGS } from "../../state/testing/sample_state.ts";
import { AgentService } from "./agent_service.ts";
import { ScalingService } from "./scaling_service.ts";

const BEFORE = { ...SETTINGS, maxReplicas: 4 };
const TRIAL = { maxReplicas: 9, idleMs: 5000, swap: "beside", rules: { cpuTarget: 0.5 } } as const;

eachInHome(() => initHome());

/** The settings of a service whose candidate has failed after `command` ran. */
async function afterFailedTrial(command: (local: LocalServices) => Promise<void>): Promise<StoredSettings> {
  using store = StateStore.open(stateFile());
  const release = { ...RELEASE, package: samplePackage(), parallel: false, observeMs: 0 };
  store.create("a", BEFORE, release);
  const number = store.addCandidate("a", release);
  store.configureTrial("a", TRIAL);
  const supervisor = { deployed: { get: (name: string) => store.service(name) }, reload() {}, rescale() {} };
  const withLock = (_: string, change: () => Promise<void>) => change();
  await command({ store, supervisor, withLock, assertOpen() {} } as never);
  store.abort("a", number, "it threw");
  return settingsOf(store.service("a")!);
}

test("a scale during a trial that fails stays within the maximum from before", async () => {
  const settings = await afterFailedTrial((local) => new AgentService(local, {} as never).scale("a", 8));
  expect(settings).toEqual({ ...BEFORE, replicas: 4 });
});

test("a new target during a trial that fails stays, and the settings of the trial do not", async () => {
  const cluster = { fleet: { isKept: () => Promise.resolve(false) } } as never;
  const change = { rules: { inFlightTarget: 7 } };
  const settings = await afterFailedTrial((local) => new ScalingService(local, cluster).scaleByLoad("a", change));
  expect(settings).toEqual({ ...BEFORE, ...change });
});

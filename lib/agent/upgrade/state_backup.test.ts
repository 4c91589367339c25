import { expect, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { eachInHome } from "../../base/testing/mod.ts";
import { home, stateFile } from "../../host/home/mod.ts";
import { StateStore } from "../../state/mod.ts";
import { RELEASE, SETTINGS } from "../../state/testing/sample_state.ts";
import { backUpState, restoreState } from "./state_backup.ts";

eachInHome(() => mkdirSync(home()));

test("restoring the state names the services whose changes it has undone", () => {
  {
    using store = StateStore.open(stateFile());
    for (const name of ["mail", "spare"]) store.create(name, SETTINGS, RELEASE);
    backUpState();
    store.configure("spare", { ...SETTINGS, stopped: true });
  }
  expect(restoreState()).toContain("undone the changes to spare during");
  expect(StateStore.read(stateFile()).map(({ stopped }) => stopped)).toEqual([false, false]);
});

import { expect, test } from "bun:test";
import { RELEASE, SETTINGS } from "../../../state/testing/sample_state.ts";
import { StateFolder } from "../../../state/testing/state_folder.ts";
import { beginTakeover, undoTakeover } from "./takeover.ts";

test("an undone take-over brings back the settings of the active release, not those of a candidate that it dropped", () => {
  using folder = new StateFolder();
  const store = folder.open();
  const candidate = { ...RELEASE, parallel: false, observeMs: 0 };
  store.create("a", SETTINGS, RELEASE);
  store.addCandidate("a", candidate);
  store.configureTrial("a", { replicas: 9, swap: "beside" });
  beginTakeover(store, store.service("a")!);
  store.promote("a", store.addCandidate("a", { ...candidate, marks: { kept: { number: 1, id: "x" } } }));
  undoTakeover(store, store.service("a")!);
  expect(store.service("a")).toMatchObject({ ...SETTINGS });
});

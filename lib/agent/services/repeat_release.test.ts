import { expect, test } from "bun:test";
import { neededReleases, type ReleaseMarks, type StateStore } from "../../state/mod.ts";
import { SETTINGS } from "../../state/testing/sample_state.ts";
import { StateFolder } from "../../state/testing/state_folder.ts";
import { earlierRelease, historyOf } from "./repeat_release.ts";

const codeOf = (word: string, marks: ReleaseMarks = {}) => (
  { package: word, species: "1", env: {}, marks, parallel: false, observeMs: 0 }
);
const pass = (store: StateStore, code: ReturnType<typeof codeOf>) => store.promote("a", store.addCandidate("a", code));
const numbersOf = (store: StateStore) => historyOf(store.service("a")!).map(({ number }) => number);

test("a release is remembered with the rules and the swap mode under which it ran, during the next trial too", () => {
  using folder = new StateFolder();
  const store = folder.open();
  const first = { rules: { cpuTarget: 0.5 }, swap: "after" } as const;
  store.create("a", { ...SETTINGS, ...first }, codeOf("v1"));
  const number = store.addCandidate("a", codeOf("v2"));
  store.configureTrial("a", { rules: {}, swap: "beside" });
  expect(earlierRelease(store.service("a")!, undefined)).toMatchObject({ package: "v1", ...first });
  store.promote("a", number);
  expect(earlierRelease(store.service("a")!, undefined)).toMatchObject({ package: "v1", ...first });
});

test("five releases are remembered with their packages, but no failed or repeated one, and none of the cluster", () => {
  using folder = new StateFolder();
  const store = folder.open();
  store.create("a", SETTINGS, codeOf("v1"));
  for (const word of ["v2", "v3", "v4", "v5", "v6"]) pass(store, codeOf(word));
  store.abort("a", store.addCandidate("a", codeOf("v7")), "it fails");
  pass(store, codeOf("v6", { again: 6 }));
  expect(numbersOf(store)).toEqual([8, 5, 4, 3, 2]);
  expect(neededReleases(store.service("a")!).map((one) => one.package)).toEqual(["v6", "v5", "v4", "v3", "v2"]);
  expect(earlierRelease(store.service("a")!, 6).number).toBe(8);
  expect(() => earlierRelease(store.service("a")!, 1)).toThrow("remembers the releases 8, 5, 4, 3, 2");
  for (const id of ["x", "y"]) pass(store, codeOf(id, { kept: { number: 1, id } }));
  expect(numbersOf(store)).toEqual([10, 5, 4, 3, 2]);
  store.forgetBeforeTakeover("a");
  expect(numbersOf(store)).toEqual([10]);
  pass(store, codeOf("after the node has left"));
  expect(numbersOf(store)).toEqual([11, 10]);
});

test("beside another species, the newest release goes back to one of its own", () => {
  using folder = new StateFolder();
  const store = folder.open();
  store.create("a", SETTINGS, codeOf("v1"));
  pass(store, { ...codeOf("w1"), species: "2", parallel: true });
  expect(() => earlierRelease(store.service("a")!, undefined)).toThrow("the same types");
  pass(store, { ...codeOf("w2"), species: "2" });
  expect(earlierRelease(store.service("a")!, undefined).package).toBe("w1");
});

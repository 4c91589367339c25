import { expect, test } from "bun:test";
import { DAY } from "../base/mod.ts";
import type { FleetView } from "./fleet_view.ts";
import { hasLeftFiles, LEFT_FILES_MAX, markLeftFiles } from "./left_files.ts";

/** A view in which each name has the generation 3, and no release. */
function viewOf(state: { life: number; isHeld(service: string): boolean }): FleetView {
  const marks = new Map<string, Uint8Array>();
  return {
    self: { id: "self" },
    apps: () => ({ lifeOf: () => state.life }),
    codeOf: () => ({ generation: 3 }),
    plan: () => undefined,
    isHeldAnywhere: state.isHeld,
    extensions: {
      read: () => [...marks].map(([key, payload]) => ({ writer: "self", body: { key, payload } })),
      write: (_: unknown, key: string, payload: Uint8Array) =>
        payload.length ? marks.set(key, payload) : marks.delete(key),
    },
  } as unknown as FleetView;
}

test.each([["release", 0], ["removal", 4]] as const)(
  "the mark of a %s holds until the life %d ends",
  (before, life) => {
    const state = { life: 0, isHeld: () => true };
    const view = viewOf(state);
    markLeftFiles(view, "web", before);
    state.life = life;
    expect([hasLeftFiles(view, "web"), hasLeftFiles(view, "other")]).toEqual([true, false]);
    state.life++;
    expect(hasLeftFiles(view, "web")).toBe(false);
  },
);

test("new marks push out neither a recent mark nor one with files", () => {
  const view = viewOf({ life: 0, isHeld: (service) => service !== "web-7" });
  for (let index = 0; index < LEFT_FILES_MAX; index++) markLeftFiles(view, `web-${index}`, "removal", 0);
  expect(() => markLeftFiles(view, "one", "removal", 1)).toThrow("have left files");
  markLeftFiles(view, "one", "removal", DAY);
  expect(["web-0", "web-7", "one"].map((service) => hasLeftFiles(view, service))).toEqual([true, false, true]);
  expect(() => markLeftFiles(view, "two", "removal", DAY)).toThrow("have left files");
});

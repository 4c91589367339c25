import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { World } from "./testing/world.ts";
import { UnprotectedMark } from "./unprotected_mark.ts";

const OPEN = [{ path: "heap", reason: "open" }];

test("the mark stays until the followers have a batch that was read after the last file was closed", () => {
  const capture = { unprotected: OPEN, incompleteBatches: 0 };
  let ticket = 5;
  const mark = new UnprotectedMark(capture, false, () => ++ticket);
  expect(mark.isNeeded(5)).toBe(true);
  capture.unprotected = [];
  expect([mark.isNeeded(5), mark.isNeeded(6)]).toEqual([true, false]);
  capture.incompleteBatches++;
  expect([mark.isNeeded(6), mark.isNeeded(7)]).toEqual([true, false]);
});

test("an inherited mark stays until the followers have their first batch", () => {
  const mark = new UnprotectedMark({ unprotected: [], incompleteBatches: 0 }, true, () => 2);
  expect([mark.isNeeded(0), mark.isNeeded(1)]).toEqual([true, false]);
});

test("no follower gets a batch that lacks a file before the store has the mark", async () => {
  const world = new World(1, 3);
  await world.run(5 * SECOND);
  const ann = world.node("ann");
  const bob = world.node("bob");
  const { capture } = ann.replica!.owner!;
  const state = (): boolean[] => [world.stored.record!.hasUnprotected, bob.platter.rows.has("row")];
  ann.cutFrom.add("store");
  Object.assign(capture, { unprotected: OPEN });
  ann.platter.rows.add("row");
  ann.replica!.owner!.nextTicket();
  await world.run(SECOND);
  expect(state()).toEqual([false, false]);
  ann.cutFrom.clear();
  await world.run(5 * SECOND);
  expect(state()).toEqual([true, true]);
  Object.assign(capture, { unprotected: [] });
  await world.run(2 * SECOND);
  expect(state()).toEqual([false, true]);
});

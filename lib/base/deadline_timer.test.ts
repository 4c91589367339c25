import { expect, test } from "bun:test";
import { DeadlineTimer } from "./deadline_timer.ts";

test("it rings for what is due first, in whatever order that was said, and again when it is set again", async () => {
  let fired = Promise.withResolvers<void>();
  const timer = new DeadlineTimer(() => 0, () => fired.resolve());
  for (const dueMs of [1e9, 5, 1e9]) timer.setFor(dueMs);
  await fired.promise;
  fired = Promise.withResolvers();
  timer.setFor(-Infinity);
  await fired.promise;
});

test("after its stop it does not ring, whether it was set before or is set then", async () => {
  let rings = 0;
  const timer = new DeadlineTimer(() => 0, () => rings++);
  timer.setFor(0);
  timer.stop();
  timer.setFor(0);
  const later = Promise.withResolvers<void>();
  setTimeout(later.resolve, 5);
  await later.promise;
  expect(rings).toBe(0);
});

import { expect, test } from "bun:test";
import { plainOutcome } from "../core/mod.ts";
import { EXCUSED_CRASHES_MAX, PoisonEventGuard, STUCK_MS_MAX } from "./poison_event_guard.ts";

const INSTANCE = { name: "s@1", pid: 7, party: { service: "s" } };

function watched(): { watch: PoisonEventGuard; acts: string[] } {
  const acts: string[] = [];
  const note = (act: string) => () => void acts.push(act);
  return {
    watch: new PoisonEventGuard({ excuseCrashes: note("pardon"), renew: note("renew"), log: note("log") }),
    acts,
  };
}

test("deaths with a suspect are excused while the service also handles events", () => {
  const { watch, acts } = watched();
  const crash = (isSuspect: boolean) => watch.onOutcome(INSTANCE, { isSuspect }, plainOutcome("crashed"));
  crash(false);
  expect(acts).toEqual([]);
  for (let count = 0; count < 2 * EXCUSED_CRASHES_MAX; count++) crash(true);
  expect(acts).toHaveLength(EXCUSED_CRASHES_MAX);
  watch.onOutcome(INSTANCE, { isSuspect: false }, plainOutcome("done"));
  crash(true);
  expect(acts).toHaveLength(EXCUSED_CRASHES_MAX + 1);
});

test("an instance is replaced once a handler has held up events for long", () => {
  const { watch, acts } = watched();
  watch.onStuck(INSTANCE, { handler: "found s.handle" }, STUCK_MS_MAX - 1);
  expect(acts).toEqual([]);
  watch.onStuck(INSTANCE, { handler: "found s.handle" }, STUCK_MS_MAX);
  expect(acts).toEqual(["log", "renew"]);
});

import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { Absence, CORRECTED_MS_MAX, LOOKS_MAX, VANISHED_MS_MAX, WAIT_FIRST_MS, WAIT_MS_MAX } from "./absence.ts";
import { brokenFile } from "./broken_file.ts";
import { nowhere } from "./nowhere.ts";
import { wait } from "./wait.ts";

const away = new CellError("UNAVAILABLE", "it is starting");
const gone = new CellError("NOT_FOUND", "nobody has that name");

test("waits double up to a bound, and so does their number", () => {
  const absence = new Absence({ what: "calling a.b", timeoutMs: () => Infinity, wasReached: false });
  const waits: number[] = [];
  for (let attempt = 1; attempt < LOOKS_MAX; attempt++) waits.push(absence.nextWaitMs(away, 0, 1));
  expect(waits.slice(0, 7)).toEqual([1, 2, 4, 8, 16, 32, WAIT_MS_MAX / WAIT_FIRST_MS].map((n) => n * WAIT_FIRST_MS));
  expect(Math.max(...waits)).toBe(WAIT_MS_MAX);
  expect(() => absence.nextWaitMs(away, 0, 1)).toThrow(away);
});

test("a wait is a random part of its bound", () => {
  const absence = new Absence({ what: "", timeoutMs: () => Infinity, wasReached: false });
  expect([0.5, 0.1].map((random) => absence.nextWaitMs(away, 0, random))).toEqual([
    WAIT_FIRST_MS / 2,
    WAIT_FIRST_MS / 5,
  ]);
});

test("no wait reaches beyond the deadline, and after it there is no attempt", () => {
  const absence = new Absence({ what: "calling a.b", timeoutMs: () => 100, wasReached: false });
  expect(absence.nextWaitMs(away, 98, 1)).toBe(2);
  expect(() => absence.nextWaitMs(away, 100, 1)).toThrow("calling a.b: no answer within 100 ms. it is starting");
});

test("a name that nobody holds is waited for only if it was reached before, and not for long", () => {
  expect(() => new Absence({ what: "", timeoutMs: () => Infinity, wasReached: false }).nextWaitMs(gone, 0, 1)).toThrow(
    gone,
  );
  const here = new CellError("NOT_FOUND", "not here");
  const silent = nowhere({ service: "a", here, services: [], wasAsked: true, silent: ["board"] });
  const never = new Absence({ what: "", timeoutMs: () => Infinity, wasReached: false });
  expect(() => never.nextWaitMs(silent, 0, 1)).toThrow(silent);
  const absence = new Absence({ what: "", timeoutMs: () => Infinity, wasReached: true });
  expect(absence.nextWaitMs(gone, VANISHED_MS_MAX - 1, 1)).toBe(WAIT_FIRST_MS);
  expect(() => absence.nextWaitMs(gone, VANISHED_MS_MAX, 1)).toThrow(gone);
});

test("a service whose file is broken is waited for until a correction would have been noticed", () => {
  const broken = brokenFile("hello", 7, "its file has a mistake");
  const absence = new Absence({ what: "", timeoutMs: () => Infinity, wasReached: false });
  expect(absence.nextWaitMs(broken, CORRECTED_MS_MAX - 1, 1)).toBe(WAIT_FIRST_MS);
  expect(() => absence.nextWaitMs(broken, CORRECTED_MS_MAX, 1)).toThrow(broken);
});

test("waiting ends when it is cancelled, also before it began", async () => {
  await wait(1, "calling a.b", AbortSignal.timeout(10_000));
  const controller = new AbortController();
  const waiting = wait(10_000, "calling a.b", controller.signal).catch((error: CellError) => error.message);
  controller.abort();
  expect(await waiting).toBe("calling a.b: cancelled before it started");
  expect(await wait(10_000, "x", AbortSignal.abort()).catch((error: CellError) => error.code)).toBe("CANCELLED");
});

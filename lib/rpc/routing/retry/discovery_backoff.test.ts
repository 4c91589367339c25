import { expect, test } from "bun:test";
import { CellError } from "../../../base/mod.ts";
import {
  CORRECTED_MS_MAX,
  DiscoveryBackoff,
  LOOKUPS_MAX,
  VANISHED_MS_MAX,
  WAIT_FIRST_MS,
  WAIT_MS_MAX,
} from "./discovery_backoff.ts";
import { brokenFileError } from "../errors/broken_service_source.ts";
import { serviceNotFound } from "../errors/service_not_found.ts";
import { wait } from "./cancellable_wait.ts";

const away = new CellError("UNAVAILABLE", "it is starting");
const gone = new CellError("NOT_FOUND", "nobody has that name");

test("waits double up to a bound, and so does their number", () => {
  const backoff = new DiscoveryBackoff({ what: "calling a.b", timeoutMs: () => Infinity, wasReached: false });
  const waits: number[] = [];
  for (let attempt = 1; attempt < LOOKUPS_MAX; attempt++) waits.push(backoff.nextWaitMs(away, 0, 1));
  expect(waits.slice(0, 7)).toEqual([1, 2, 4, 8, 16, 32, WAIT_MS_MAX / WAIT_FIRST_MS].map((n) => n * WAIT_FIRST_MS));
  expect(Math.max(...waits)).toBe(WAIT_MS_MAX);
  expect(() => backoff.nextWaitMs(away, 0, 1)).toThrow(away);
});

test("a wait is a random part of its bound", () => {
  const backoff = new DiscoveryBackoff({ what: "", timeoutMs: () => Infinity, wasReached: false });
  expect([0.5, 0.1].map((random) => backoff.nextWaitMs(away, 0, random))).toEqual([
    WAIT_FIRST_MS / 2,
    WAIT_FIRST_MS / 5,
  ]);
});

test("no wait reaches beyond the deadline, and after it there is no attempt", () => {
  const backoff = new DiscoveryBackoff({ what: "calling a.b", timeoutMs: () => 100, wasReached: false });
  expect(backoff.nextWaitMs(away, 98, 1)).toBe(2);
  expect(() => backoff.nextWaitMs(away, 100, 1)).toThrow("calling a.b: no answer within 100 ms. it is starting");
});

test("a name that nobody holds is waited for only if it was reached before, and not for long", () => {
  expect(() => new DiscoveryBackoff({ what: "", timeoutMs: () => Infinity, wasReached: false }).nextWaitMs(gone, 0, 1))
    .toThrow(
      gone,
    );
  const here = new CellError("NOT_FOUND", "not here");
  const silent = serviceNotFound({ service: "a", here, services: [], wasAsked: true, silent: ["board"] });
  const never = new DiscoveryBackoff({ what: "", timeoutMs: () => Infinity, wasReached: false });
  expect(() => never.nextWaitMs(silent, 0, 1)).toThrow(silent);
  const backoff = new DiscoveryBackoff({ what: "", timeoutMs: () => Infinity, wasReached: true });
  expect(backoff.nextWaitMs(gone, VANISHED_MS_MAX - 1, 1)).toBe(WAIT_FIRST_MS);
  expect(() => backoff.nextWaitMs(gone, VANISHED_MS_MAX, 1)).toThrow(gone);
});

test("a service whose file is broken is waited for until a correction would have been noticed", () => {
  const broken = brokenFileError("hello", 7, "its file has a mistake");
  const backoff = new DiscoveryBackoff({ what: "", timeoutMs: () => Infinity, wasReached: false });
  expect(backoff.nextWaitMs(broken, CORRECTED_MS_MAX - 1, 1)).toBe(WAIT_FIRST_MS);
  expect(() => backoff.nextWaitMs(broken, CORRECTED_MS_MAX, 1)).toThrow(broken);
});

test("waiting ends when it is cancelled, also before it began", async () => {
  await wait(1, "calling a.b", AbortSignal.timeout(10_000));
  const controller = new AbortController();
  const waiting = wait(10_000, "calling a.b", controller.signal).catch((error: CellError) => error.message);
  controller.abort();
  expect(await waiting).toBe("calling a.b: cancelled before it started");
  expect(await wait(10_000, "x", AbortSignal.abort()).catch((error: CellError) => error.code)).toBe("CANCELLED");
});

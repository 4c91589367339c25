import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type CellError, KIB } from "../../../base/mod.ts";
import { type Listener, listenUnix } from "../../../net/mod.ts";
import { claimName } from "./claim_name.ts";
import type { Claim, ClaimState } from "./held_claim.ts";
import { nameOwners } from "./name_owners.ts";
import { cacheDirectory, home, runDirectory } from "../home_paths.ts";
import { ClaimMonitor } from "./claim_monitor.ts";
import { FullDisk } from "../../../package/testing/full_disk.ts";
import { connectService } from "../../../service/client/connect_service.ts";
import { serveHandlers, TestHome } from "../../../service/testing/mod.ts";

let testHome: TestHome;
let claim: Claim;
let monitor: ClaimMonitor;
let listener: Listener | undefined;
let lost: CellError | undefined;
const lines: string[] = [];

beforeEach(async () => {
  testHome = new TestHome();
  claim = await claimName("shop");
  await listen();
  lost = undefined;
  lines.length = 0;
  jest.useFakeTimers();
  keep(claim);
});

afterEach(async () => {
  monitor.close();
  jest.useRealTimers();
  await listener?.close();
  listener = undefined;
  claim.release();
  await testHome[Symbol.asyncDispose]();
});

async function listen(): Promise<void> {
  await listener?.close();
  listener = await listenUnix(claim.socket, { onLink: (link) => link.destroy() });
}

function keep(kept: Claim, needs: string[] = []): void {
  monitor?.close();
  const onLost = (error: CellError) => void (lost = error);
  monitor = new ClaimMonitor({ claim: kept, needs, listen, onLost, log: (line) => lines.push(line) });
}

/** Lets this many seconds pass, with all that is done about it. */
async function pass(seconds: number): Promise<void> {
  for (let second = 0; second < seconds; second++) {
    jest.advanceTimersByTime(1000);
    await new Promise(setImmediate);
  }
}

const names = () => nameOwners().map(({ instance, pid }) => [instance, pid]);

test("a name that others find is left alone", async () => {
  await pass(60);
  expect([lost, lines]).toEqual([undefined, []]);
});

test("lock and socket that somebody has removed are back within seconds", async () => {
  rmSync(runDirectory(), { recursive: true });
  expect(names()).toEqual([]);
  await pass(6);
  expect(names()).toEqual([["shop", process.pid]]);
  expect(existsSync(claim.socket)).toBe(true);
  expect(lines).toEqual([`warn: the files of shop were removed from ${home()}/run; they are back`]);
  await pass(60);
  expect(lines).toHaveLength(1);
});

test("files that a full disk keeps away are back as soon as there is room", async () => {
  using disk = FullDisk.at(runDirectory(), 64 * KIB);
  if (disk === undefined) return;
  const filler = join(runDirectory(), "filler");
  expect(() => writeFileSync(filler, Buffer.alloc(65 * KIB))).toThrow("ENOSPC");
  await pass(10);
  expect(lost).toBeUndefined();
  expect(lines).toEqual([expect.stringContaining("putting its files back failed")]);
  rmSync(filler);
  await pass(6);
  expect(names()).toEqual([["shop", process.pid]]);
});

test("a name that another process has taken meanwhile is lost to it", async () => {
  rmSync(runDirectory(), { recursive: true });
  const heir = await claimHeir();
  await pass(6);
  expect(lost?.code).toBe("ALREADY_EXISTS");
  expect(lost?.message).toContain("another process has taken the name shop");
  claim.release();
  expect(names()).toEqual([["shop", process.pid]]);
  heir.release();
});

/** Claiming looks at the clock when it has to wait; nothing is in its way here. */
async function claimHeir(): Promise<Claim> {
  jest.useRealTimers();
  const heir = await claimName("shop");
  jest.useFakeTimers();
  keep(claim);
  return heir;
}

test("a home that was removed is given up at once, and nothing is made in its place", async () => {
  rmSync(home(), { recursive: true });
  await pass(6);
  expect(lost?.message).toContain(`${home()} was removed or moved, and nobody can find shop any more`);
  expect(() => cacheDirectory()).toThrow("was removed or moved");
  expect(existsSync(home())).toBe(false);
});

test("a home that was removed is not made again before the next check", () => {
  rmSync(home(), { recursive: true });
  expect(() => cacheDirectory()).toThrow("was removed or moved");
  expect(existsSync(home())).toBe(false);
});

test("a home that was moved is waited for, and given up when it stays away or another one lies there", async () => {
  const aside = `${home()}.aside`;
  renameSync(home(), aside);
  await pass(10);
  expect(() => cacheDirectory()).toThrow("was removed or moved");
  renameSync(aside, home());
  await pass(60);
  expect([lost, lines]).toEqual([undefined, []]);
  cacheDirectory();
  renameSync(home(), aside);
  mkdirSync(home(), { mode: 0o700 });
  await pass(20);
  expect(lost?.code).toBe("FAILED_PRECONDITION");
  rmSync(aside, { recursive: true });
});

test("a file system that is away for less than a minute is waited for", async () => {
  let state: ClaimState = "unmounted";
  keep({ ...claim, instance: "shop", state: () => state });
  await pass(50);
  state = "held";
  await pass(10);
  state = "unmounted";
  await pass(50);
  expect(lost).toBeUndefined();
  await pass(20);
  expect(lost?.code).toBe("FAILED_PRECONDITION");
});

test("an instance that was deployed leaves it to its agent to give the home up", async () => {
  keep({ ...claim, instance: "shop@1", number: 1, state: () => "gone" });
  await pass(15);
  expect(lost).toBeUndefined();
  await pass(5);
  expect(lost?.code).toBe("FAILED_PRECONDITION");
});

test("a service whose lock and socket were removed takes new connections again, and keeps those that it has", async () => {
  const service = await serveHandlers(testHome, "clock", { tick: () => 7 });
  const before = await connectService("clock");
  rmSync(runDirectory(), { recursive: true });
  await pass(6);
  const after = await connectService("clock");
  expect([await before.call("tick", []), await after.call("tick", [])]).toEqual([7, 7]);
  await Promise.all([before.close(), after.close()]);
  await service.drain();
  expect(existsSync(service.socket)).toBe(false);
});

test("a service whose own file is gone is lost although its name is not", async () => {
  const file = join(home(), "state.db");
  writeFileSync(file, "");
  keep(claim, [file]);
  await pass(20);
  rmSync(file);
  await pass(20);
  expect(lost?.code).toBe("FAILED_PRECONDITION");
});

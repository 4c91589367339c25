/**
 * The two sides of a permit's file: `WorkerPermitFile` in this process, and `enforceLease` in processes that stand for workers.
 */
import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../../test/harness/until.ts";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { inLongRun } from "../../base/testing/mod.ts";
import { ENDLESS_MS, PermitFile } from "../../host/home/mod.ts";
import { bootMs, processEntry } from "../../host/sys/mod.ts";
import { WorkerPermitFile } from "./worker_permit_file.ts";

const homeBefore = process.env["CELL_HOME"];
let home: string;
let slot: WorkerPermitFile;
let workers: Bun.Subprocess[];

beforeEach(() => {
  process.env["CELL_HOME"] = home = mkdtempSync(join(tmpdir(), "cell-permit-"));
  slot = new WorkerPermitFile("billing");
  workers = [];
});

afterEach(async () => {
  for (const worker of workers) worker.kill("SIGKILL");
  await Promise.all(workers.map(({ exited }) => exited));
  slot.close();
  if (homeBefore === undefined) delete process.env["CELL_HOME"];
  else process.env["CELL_HOME"] = homeBefore;
  rmSync(home, { recursive: true });
});

const permit = (fence: number, leftMs = 10 * MINUTE) => ({ lease: 3, fence, untilMs: Math.floor(bootMs() + leftMs) });

/** A worker that prints "waits", then "runs" once it may. */
function startWorker(fence: number, code = ""): { process: Bun.Subprocess; output(): string } {
  const log = join(home, `${workers.length}.log`);
  const source = `import { enforceLease } from ${
    JSON.stringify(join(import.meta.dir, "../../worker/enforce_lease.ts"))
  };
    const allowed = enforceLease({ service: "billing", fence: ${fence}, mayBlock: true, isEnding: () => false, note: console.log });
    console.log("waits");
    await allowed.catch((error) => { console.log(error.message); process.exit(1); });
    setInterval(() => {}, 1000); ${code}; console.log("runs");`;
  const child = Bun.spawn([process.execPath, "-e", source], {
    env: process.env,
    stdout: Bun.file(log),
    detached: true,
  });
  workers.push(child);
  return { process: child, output: () => readFileSync(log, "utf8") };
}

async function runningWorker(fence: number, code?: string): Promise<ReturnType<typeof startWorker>> {
  const worker = startWorker(fence, code);
  await until(() => worker.output().includes("runs"), "the worker to run");
  return worker;
}

test("a second worker begins when the first has ended, and the lease is given back after both", async () => {
  slot.write(permit(7));
  const first = await runningWorker(7);
  const second = startWorker(7);
  await until(() => second.output() !== "", "the second worker to wait");
  expect(slot.vacate()).toBe(false);
  expect(second.output()).toBe("waits\n");
  first.process.kill("SIGKILL");
  await until(() => second.output().includes("runs"), "the second worker to run");
  second.process.kill("SIGKILL");
  await until(() => slot.vacate(), "the slot to be vacant");
  const late = startWorker(7);
  expect(await late.process.exited).toBe(1);
  expect(late.output()).toContain("this node has no lease");
});

test.each([
  ["is not renewed", () => permit(7, 3 * SECOND)],
  ["is withdrawn", () => ({ ...permit(7), untilMs: 0 })],
  ["has another fence", () => permit(8)],
])("a worker whose permit %s ends with its children", async (_, next) => {
  slot.write(permit(7));
  const code = 'process.on("SIGTERM", () => process.exit(0)); console.log(Bun.spawn(["sleep", "120"]).pid)';
  const worker = await runningWorker(7, code);
  const child = Number(worker.output().split("\n")[1]);
  slot.write(next());
  await worker.process.exited;
  expect(worker.output()).toContain("its lease");
  await until(() => processEntry(child)?.isZombie ?? true, "the worker's child to end");
});

test("a new agent inherits the permit of a running worker and a withdrawn one, and no other", async () => {
  const written = permit(7);
  slot.write(written);
  const worker = await runningWorker(7);
  slot.close();
  expect(slot.inherit()).toEqual(written);
  worker.process.kill("SIGKILL");
  await until(() => slot.vacate(), "the slot to be vacant");
  expect(slot.inherit()).toEqual({ ...written, untilMs: 0 });
  slot.write(written);
  slot.close();
  expect(slot.inherit()).toBeUndefined();
});

test("a permit whose file was removed is not renewed: a new file would have another lock", () => {
  slot.write(permit(7));
  rmSync(join(home, "run"), { recursive: true });
  expect(() => slot.write(permit(7))).toThrow("billing.permit was removed");
});

test("an endless permit outlasts the agent, and is bounded only once the worker has set its timer again", async () => {
  const endless = { ...permit(7), untilMs: ENDLESS_MS };
  slot.write(permit(7));
  const worker = await runningWorker(7);
  slot.write(endless);
  slot.close();
  await until(() => !slot.isBounded(), "the worker to rely on the endless permit");
  expect(slot.inherit()).toEqual(endless);

  worker.process.kill("SIGSTOP");
  slot.write(permit(7));
  expect(slot.isBounded()).toBe(false);
  worker.process.kill("SIGCONT");
  await until(() => slot.isBounded(), "the worker to set its timer");

  slot.write(endless);
  rmSync(join(home, "run"), { recursive: true });
  await worker.process.exited;
  expect(worker.output()).toContain("its lease");
  slot.restore();
  const restored = PermitFile.open("billing")!;
  expect(restored.read()).toEqual(endless);
  restored.close();
});

test("the mark of a sole copy counts only with an endless permit of the same fence", () => {
  slot.write(permit(7));
  PermitFile.setSoleCopy("billing", 7);
  expect(PermitFile.isSoleCopy("billing", 7)).toBe(false);
  slot.write({ ...permit(7), untilMs: ENDLESS_MS });
  expect(PermitFile.isSoleCopy("billing", 7)).toBe(true);
  slot.write({ ...permit(8), untilMs: ENDLESS_MS });
  expect([7, 8].map((fence) => PermitFile.isSoleCopy("billing", fence))).toEqual([false, false]);
  PermitFile.setSoleCopy("billing", 8);
  PermitFile.setSoleCopy("billing", undefined);
  expect(PermitFile.isSoleCopy("billing", 8)).toBe(false);
});

test("the permit of a short lease names no lease in the bytes that an earlier agent reads", () => {
  const short = { ...permit(7), leaseMs: 5 * SECOND };
  slot.write(short);
  using file = PermitFile.open("billing")!;
  expect(file.read()).toEqual(short);
  expect(readFileSync(join(home, "run/billing.permit")).readBigUInt64LE(0)).toBe(0n);
  for (const later of [permit(8), { ...permit(9), lease: 0 }]) {
    slot.write(later);
    expect(file.read()).toEqual(later);
  }
});

inLongRun("a worker whose code blocks lives as long as its short permit is renewed", async () => {
  const renew = (): void => slot.write({ ...permit(7, 4 * SECOND), leaseMs: 5 * SECOND });
  renew();
  const block = 'setTimeout(() => { Bun.sleepSync(5000); console.log("woke"); for (;;); }, 300)';
  const worker = await runningWorker(7, block);
  await until(() => (renew(), worker.output().includes("woke") || worker.process.signalCode), "the code to return");
  expect([worker.process.signalCode, slot.mayShorten()]).toEqual([null, process.platform === "linux"]);
  await worker.process.exited;
  expect([worker.process.signalCode, slot.mayShorten()]).toEqual(["SIGKILL", false]);
});

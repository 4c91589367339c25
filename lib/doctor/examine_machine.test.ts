import { afterEach, beforeEach, expect, test } from "bun:test";
import { chownSync, mkdirSync, mkdtempSync, readdirSync, rmSync, watch, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { examineMachine } from "./mod.ts";
import { takeSnapshot } from "../service/inspect/mod.ts";
import { usageOf } from "../service/inspect/service_processes.ts";

const MAIN = join(import.meta.dir, "../../main.ts");
const examine = () => Array.fromAsync(examineMachine({}, (name) => [process.execPath, MAIN, name]));

/** Starts `cell doctor` in a process group of its own, as a shell does. */
const startDoctor = (env: Record<string, string> = {}) =>
  Bun.spawn([process.execPath, MAIN, "doctor"], { env: { ...process.env, ...env }, detached: true });

let folder: string;
let home: string | undefined;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "cell-"));
  home = process.env["CELL_HOME"];
  process.env["CELL_HOME"] = folder;
});
afterEach(() => {
  if (home === undefined) delete process.env["CELL_HOME"];
  else process.env["CELL_HOME"] = home;
  rmSync(folder, { recursive: true });
});

test("every check ends with a finding, and one that is not ok says what to do", async () => {
  const findings = await examine();
  expect(findings.length).toBeGreaterThan(10);
  for (const { name, status, advice } of findings) expect(status === "ok" || advice !== undefined, name).toBe(true);
  expect(findings.find(({ name }) => name === "unix sockets")).toMatchObject({ status: "ok" });
  // Nothing that a check made is left.
  expect(readdirSync(join(folder, "run"))).toEqual([]);
});

test("a check that cannot be made is a failure with its reason, and the others are made", async () => {
  writeFileSync(join(folder, "run"), "");
  const findings = await examine();
  const sockets = findings.find(({ name }) => name === "unix sockets");
  expect(sockets).toMatchObject({ status: "fail" });
  expect(sockets!.found).toContain(join(folder, "run"));
  expect(findings.at(-1)!.name).toBe("cluster");
});

test.skipIf(process.getuid?.() !== 0)(
  "a home that is another user's is one failure, not one of each check",
  async () => {
    mkdirSync(join(folder, "run"), { mode: 0o700 });
    for (const path of [folder, join(folder, "run")]) chownSync(path, 65534, 65534);
    const findings = await examine();
    expect(findings.filter(({ status }) => status === "fail").map(({ name }) => name)).toEqual(["home"]);
    expect(findings.slice(-2)).toMatchObject([{ name: "home" }, { name: "other checks", status: "warn" }]);
  },
);

test("the trial of a service needs no TMPDIR", async () => {
  await using doctor = startDoctor({ TMPDIR: join(folder, "absent") });
  expect(await doctor.stdout.text()).toMatch(/^(ok|warn) +sandbox (?!.*tried a service)/m);
});

test.skipIf(process.platform !== "linux")("Ctrl-C during a trial ends doctor, and leaves no folder", async () => {
  const cache = join(folder, "cache");
  mkdirSync(cache, { mode: 0o700 });
  const trialBegan = Promise.withResolvers<void>();
  const isTrial = (name: string | null) => name?.startsWith("service-");
  const watcher = watch(cache, (_, name) => isTrial(name) && trialBegan.resolve());
  await using doctor = startDoctor();
  await trialBegan.promise;
  watcher.close();
  process.kill(-doctor.pid, "SIGINT");
  await doctor.exited;
  expect(doctor.signalCode).toBe("SIGINT");
  expect(readdirSync(cache).filter(isTrial)).toEqual([]);
});

test("sockets that crashed processes left behind are removed and reported", async () => {
  const run = join(folder, "run");
  mkdirSync(run, { mode: 0o700 });
  const listener = Bun.listen({ unix: join(run, "gone.sock"), socket: { data() {} } });
  writeFileSync(join(run, "gone.lock"), "1\n");
  try {
    const findings = await examine();
    expect(findings.find(({ name }) => name === "stale sockets")!.found).toContain("gone.sock");
    expect((await takeSnapshot()).processes).toEqual([]);
  } finally {
    listener.stop(true);
  }
});

test.skipIf(process.platform !== "linux")("private memory is known of a process that lives", () => {
  expect(usageOf(process.pid).memoryBytes).toBeGreaterThan(1024 * 1024);
  expect(usageOf(2 ** 30).memoryBytes).toBeUndefined();
});

test.skipIf(process.platform !== "linux")("CPU time is known of a process that lives", () => {
  const before = usageOf(process.pid).cpuMs!;
  // By the time that this process had a core, not by a clock that goes on without it.
  const started = process.cpuUsage();
  const isOver = ({ user, system }: NodeJS.CpuUsage) => user + system >= 50_000;
  while (!isOver(process.cpuUsage(started)));
  expect(usageOf(process.pid).cpuMs! - before).toBeGreaterThan(0);
  expect(usageOf(2 ** 30).cpuMs).toBeUndefined();
});

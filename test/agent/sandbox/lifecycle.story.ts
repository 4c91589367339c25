/** A worker that sees only its own files is supervised like every other one. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { InstanceStatus } from "../../../lib/service/agent_api/mod.ts";
import { storedSandboxes } from "../../../lib/host/sandbox/mod.ts";
import { showSocket } from "../../../lib/host/home/mod.ts";
import { LOG_BYTES_MAX } from "../../../lib/host/logs/rotation.ts";
import { allPids } from "../../../lib/host/sys/mod.ts";
import { until } from "../../harness/mod.ts";
import { isAlive, Load, NodeMachine } from "../harness/mod.ts";
import { lacksLevel } from "./skip_unsupported_levels.ts";
import { tenant } from "./tenant_service.ts";

/** Undefined for a process that has ended. */
function commandOf(pid: number): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, "utf8");
  } catch {
    return undefined;
  }
}

for (const level of ["bubblewrap", "landlock"] as const) {
  describe.skipIf(lacksLevel(level))(level, () => {
    let machine: NodeMachine;
    const inHome = (path: string): string => join(machine.home, path);
    const workerPid = async (): Promise<number> => (await machine.untilUp("own", 1))[0]!.pid!;
    const untilReplaced = (pid: number) =>
      machine.untilInstances("own", "a new process", ([one]) => one?.state === "up" && one.pid !== pid);
    const log = (): string => readFileSync(inHome("logs/own@1.log"), "utf8");

    beforeAll(async () => {
      machine = await NodeMachine.up();
      await machine.ok(tenant(machine, "own", [`sandbox = "${level}"`]));
    });
    afterAll(() => machine[Symbol.asyncDispose]());

    test("the agent, the lock and the worker name the machine's pid", async () => {
      const pid = await workerPid();
      expect(readFileSync(`/proc/${pid}/cmdline`, "utf8")).toStartWith(`${machine.binary}\0__worker\0own\0`);
      expect(JSON.parse(readFileSync(inHome("run/own@1.lock"), "utf8")).pid).toBe(pid);
      expect(await machine.call<number>("own", "pid")).toBe(pid);
      expect(await machine.call<boolean>("own", "signalSelf", "SIGINT")).toBe(true);
    });

    test("it moves and links files between its folders", async () => {
      expect(await machine.call<string>("own", "sh", "mkdir -p a/b && touch a/x && ln a/x a/b/x")).toBe("");
    });

    test("it writes neither a lock, its own included, nor another log", async () => {
      for (const path of ["run/other@1.lock", "run/own@1.lock", "logs/nucleus.log", "keys/local.key"]) {
        expect(await machine.call<string>("own", "sh", `echo >> ${inHome(path)}`)).toMatch(/Read-only|denied/);
      }
    });

    test("its log keeps the bound and the last lines", async () => {
      // Each flood is one rotation, and the next rotation waits until the agent has archived that.
      for (let round = 0; round < 2; round++) {
        await machine.ok(["call", "own", "flood", "5000"]);
        await until(() => statSync(inHome("logs/own@1.log.1")).mtimeMs === 0, "the archive");
      }
      for (const name of ["own@1.log", "own@1.log.1"]) {
        expect(statSync(inHome(`logs/${name}`)).size).toBeWithin(1, LOG_BYTES_MAX + 1);
      }
      expect(log()).toContain(" o 5000 x");
    });

    test("a later agent adopts it, and drains it with a call in flight", async () => {
      const pid = await workerPid();
      const waiting = machine.call<string>("own", "wait");
      await until(() => existsSync(inHome("data/own/waiting")), "the call to begin");
      const agent = (await machine.status()).pid;
      process.kill(agent, "SIGKILL");
      await until(() => !isAlive(agent), "the agent to die");
      expect(await machine.call<number>("own", "pid")).toBe(pid);
      await machine.ok(["up"]);
      expect(await workerPid()).toBe(pid);
      const restarting = machine.ok(["restart", "own"]);
      await until(
        () => readdirSync(inHome("logs")).filter((name) => name.endsWith(".log")).some(isDraining),
        "the worker to drain",
      );
      writeFileSync(inHome("data/own/go"), "");
      expect(await waiting).toBe("done");
      await restarting;
      expect(isAlive(pid)).toBe(false);

      function isDraining(name: string): boolean {
        return readFileSync(inHome(`logs/${name}`), "utf8").includes("draining, waiting");
      }
    });

    test("a swap under load fails no call", async () => {
      await using load = await Load.start("own", { method: "pid" });
      await machine.ok([...tenant(machine, "own"), "--env", "ROUND=2", "--observe", "100ms"]);
      await load.more(10);
      expect([load.failures, load.results.size]).toEqual([[], 2]);
    });

    test("its lock is exclusive, and its files come back when they are removed", async () => {
      const [{ instance, pid }] = await machine.untilUp("own", 1) as [InstanceStatus];
      const [lock, socket] = ["lock", "sock"].map((kind) => inHome(`run/${instance}.${kind}`)) as [string, string];
      expect(Bun.spawnSync(["flock", "--shared", "--nonblock", lock, "true"]).exitCode).toBe(1);
      for (const path of [lock, socket]) rmSync(path);
      await until(() => existsSync(socket), "the socket to be back");
      expect(await machine.call<number>("own", "pid")).toBe(pid!);
    });

    test("its death is told by its signal, also after the agent was executed anew", async () => {
      const pid = await workerPid();
      const { startedAt } = await machine.status();
      await machine.ok(["restart", "nucleus"]);
      expect((await machine.status()).startedAt).not.toEqual(startedAt);
      process.kill(pid, "SIGALRM");
      await untilReplaced(pid);
      expect(readFileSync(inHome("logs/nucleus.log"), "utf8")).toContain("killed by SIGALRM");
    });

    test("a link in the place of its socket is not shown to callers", async () => {
      const { plan, worker } = storedSandboxes()[0]!;
      const folder = join(plan.ownFolder, "forged");
      await machine.call("own", "sh", `mkdir ${folder}`);
      symlinkSync(inHome("run/nucleus.sock"), join(folder, "socket"));
      expect(() => showSocket(plan.instance, worker!.pid, folder)).toThrow("another kind of file");
      rmSync(folder, { recursive: true });
    });

    test("cell down leaves no process and no file", async () => {
      const daemon = `sleep\0${600 + await workerPid() / 1e7}\0`;
      const daemonRuns = (): boolean => allPids().some((pid) => commandOf(pid) === daemon);
      await machine.call("own", "sh", `setsid ${daemon.replaceAll("\0", " ")} >/dev/null 2>&1 &`);
      await until(daemonRuns, "the daemon");
      const pids = storedSandboxes().flatMap(({ launcher, worker, init }) => [launcher, worker, init ?? launcher]);
      expect(pids).toHaveLength(3);
      await machine.ok(["down"]);
      await until(() => !pids.some((one) => isAlive(one!.pid)), "the sandbox to be gone");
      expect(readdirSync(inHome("run"))).toEqual([]);
      await until(() => !daemonRuns(), "the end of the daemon");
    });
  });
}

import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { METHOD_LISTS } from "../../../lib/service/agent_api/mod.ts";
import { initIdentity } from "../../../lib/net/identity/mod.ts";
import type { RemoteService } from "../../../lib/rpc/routing/mod.ts";
import { landlockAbi } from "../../../lib/host/sys/mod.ts";
import { Machine, processesOf, until } from "../../harness/mod.ts";
import { isAlive, Load, NodeMachine } from "../harness/mod.ts";
import { deployProbe, outcome } from "./deploy_probe.ts";
import { deployStored } from "./deploy_stored.ts";
import { PROBE } from "./probe_service.ts";
import { lacksLevel } from "./skip_unsupported_levels.ts";

setDefaultTimeout(180_000);

const NEIGHBOUR = `
import { writeFileSync } from "node:fs";
writeFileSync("diary", "dear diary");
console.log("a line of the neighbour");
export const pid = (): number => process.pid;
`;
const LIMITS = '[cell.capsid]\nmemory = "128MB"\nprocesses = 24\n';
const REFUSED = /PERMISSION_DENIED: .* runs in a sandbox, which may not/;
/** bubblewrap leaves a file out, or shows it read-only. Landlock refuses it. */
const ERRORS = {
  bubblewrap: { hidden: /ENOENT/, readOnly: /EROFS/ },
  landlock: { hidden: /EACCES/, readOnly: /EACCES/ },
};

/** Makes the files that a probe must not find: the node's key, which a single machine makes late, and its owner's notes. */
async function layOut(machine: Machine): Promise<void> {
  const keys = join(machine.home, "keys");
  mkdirSync(keys, { recursive: true, mode: 0o700 });
  await initIdentity(keys, "probed", Date.now());
  machine.write("notes", "mine");
}

/** A PATH with the tools of these tests, and without bubblewrap. */
function pathWithoutBubblewrap(machine: Machine): string {
  const folder = join(machine.folder, "bin");
  mkdirSync(folder);
  for (const tool of ["sh", "env", "setsid", "sleep", "prlimit"]) symlinkSync(Bun.which(tool)!, join(folder, tool));
  return folder;
}

for (const level of ["bubblewrap", "landlock"] as const) {
  describe.skipIf(lacksLevel(level))(`under ${level}`, () => {
    const { hidden, readOnly } = ERRORS[level];
    const probes = new Map<string, RemoteService>();
    let machine: NodeMachine;
    let load: Load;
    let neighbourPid: number;
    let agentPid: number;
    const inHome = (path: string): string => join(machine.home, path);

    beforeAll(async () => {
      machine = new NodeMachine();
      await layOut(machine);
      await machine.ok(["up"], { env: level === "landlock" ? { PATH: pathWithoutBubblewrap(machine) } : {} });
      await Promise.all([
        machine.deploy("neighbour", NEIGHBOUR, ["--env", "PASSWORD=open-sesame"]),
        deployStored(machine, machine.write("machine/machine.ts", PROBE)),
        deployProbe(machine, "own", LIMITS),
        machine.ok(["gateway", "token", "create", "--observe"]),
      ]);
      for (const view of ["machine", "own"]) probes.set(view, await machine.connect(view));
      neighbourPid = await machine.call<number>("neighbour", "pid");
      agentPid = (await machine.status()).pid;
      load = await Load.start("neighbour", { method: "pid", callers: 1 });
    });
    afterAll(async () => {
      await load?.stop();
      await machine[Symbol.asyncDispose]();
    });

    for (const view of ["machine", "own"]) {
      const tries = (method: string, ...args: unknown[]) => outcome(probes.get(view)!.call(method, args));

      describe(`a service with the view "${view}"`, () => {
        test("reads no key but local.key, and nothing that the node keeps of others", async () => {
          const keys = readdirSync(inHome("keys")).filter((name) => name !== "local.key");
          expect(keys).toContain("identity.pem");
          const others = ["data/neighbour/diary", "logs/neighbour@1.log", "logs/nucleus.log", "state.db"];
          for (const path of [...keys.map((name) => `keys/${name}`), ...others].map(inHome)) {
            expect(existsSync(path), path).toBe(true);
            expect(await tries("read", path), path).toMatch(hidden);
          }
        });

        test("finds no way round, through a link or through another process", async () => {
          const key = inHome("keys/identity.pem");
          await tries("link", key, "shortcut");
          const paths = [
            "shortcut",
            inHome("run/../keys/identity.pem"),
            `/proc/${agentPid}/root${key}`,
            `/proc/${neighbourPid}/cwd/diary`,
            `/proc/${neighbourPid}/environ`,
            `/proc/${agentPid}/environ`,
          ];
          for (const path of paths) expect(await tries("read", path), path).toMatch(/ENOENT|EACCES/);
        });

        test(`${view === "own" ? "does not read" : "reads"} its owner's files`, async () => {
          expect(await tries("read", join(machine.folder, "notes"))).toMatch(view === "own" ? hidden : /mine/);
        });

        const hasPids = view === "own" && level === "bubblewrap";
        test.skipIf(!hasPids && landlockAbi() < 6)("signals neither the agent nor its neighbour", async () => {
          for (const pid of [agentPid, neighbourPid]) {
            expect(await tries("signal", pid)).toMatch(hasPids ? /ESRCH/ : /EPERM/);
          }
        });

        test("takes no other name, and plants no code", async () => {
          for (const file of ["neighbour@1.lock", "neighbour@1.sock", "nucleus.sock"]) {
            expect(await tries("remove", inHome(`run/${file}`)), file).toMatch(readOnly);
          }
          for (const file of ["run/neighbour@1.lock", "run/neighbour@2.lock", "keys/local.key", "node.toml"]) {
            expect(await tries("write", inHome(file)), file).toMatch(readOnly);
          }
          for (const file of ["packages/planted", "cache/planted", "planted"]) {
            expect(await tries("write", inHome(file)), file).toMatch(/EROFS|ENOENT|EACCES/);
          }
        });

        test("speaks to the agent only for itself", async () => {
          const instance = "neighbour@1";
          const { species, release } = (await machine.instances("neighbour"))[0]!;
          const registration = { service: "neighbour", number: 1, release, species, pid: neighbourPid };
          const load = { inFlight: 0, calls: 0, errors: 0, callsPerSecond: 0, memoryBytes: 0, cpuShare: 0 };
          const times = { p50Micros: null, p99Micros: null, eventLoopLagMs: 0 };
          const beat = { instance, pid: neighbourPid, load: { ...load, ...times } };
          const asks = (method: string, ...args: unknown[]) => tries("call", "nucleus", method, args);
          expect(await asks("register", { ...registration, startedAt: new Date() })).toMatch(REFUSED);
          expect(await asks("heartbeat", beat)).toMatch(REFUSED);
          expect(await asks("awaitTurn", { ...registration, startedAt: new Date() })).toMatch(REFUSED);
          const sample = { spanMs: 1, cpu: 1, inFlight: 0, rps: 0, memory: 0, custom: null, latencies: [] };
          expect(await asks("reportLoad", instance, neighbourPid, sample)).toMatch(REFUSED);
          expect(await asks("reportCallers", "neighbour", [])).toMatch(REFUSED);
          expect(await asks("offerHeartbeatPage", instance, 0)).toMatch(/not its worker/);
          expect(await asks("syncData", "neighbour", 1)).toMatch(/not its worker/);
          expect(await asks("startLeftMs", instance, neighbourPid)).toMatch(REFUSED);
          expect(await asks("mayFinish", instance, neighbourPid)).toMatch(REFUSED);
          expect(await asks("takeName", { ...registration, startedAt: new Date() })).toMatch(/not its worker/);
          expect(await tries("stream", "offerEvents", ["neighbour", instance, "{}"])).toMatch(REFUSED);
          expect(await asks("activate", "neighbour")).toMatch(/^answered/);
          expect(await asks("reach", "neighbour")).toContain("neighbour@1.sock");
        });

        test("does not manage the node", async () => {
          expect(await tries("deploy")).toMatch(REFUSED);
          for (const method of ["status", "instances", "shutdown", "tokens"]) {
            expect(await tries("call", "nucleus", method, []), method).toMatch(REFUSED);
          }
        });

        test("nor does its child, its daemon, or a child that has changed its limits", async () => {
          const stop = '"$CELL" stop neighbour';
          const scripts = [
            stop,
            `setsid env -i CELL_HOME="$CELL_HOME" ${stop} &`,
            `prlimit --pid 0 --rss=unlimited; prlimit --locks=1 --rss=1 ${stop}`,
          ];
          for (const said of await Promise.all(scripts.map((script) => tries("shell", script)))) {
            expect(said).toMatch(REFUSED);
          }
          expect(await tries("shell", '"$CELL" call neighbour pid')).toBe(`answered "${neighbourPid}"`);
        });

        test("calls and is called in shared memory", async () => {
          for (const other of ["machine", "own"]) {
            expect(await tries("callInMemory", other, "ping")).toBe('answered "pong"');
          }
          const client = await machine.connect(view, { transport: "shm" });
          expect(await client.call("ping", [])).toBe("pong");
        });
      });
    }

    test("a service that forks or allocates without end is stopped", async () => {
      for (const [method, reason] of [["fork", /over its limit of 24/], ["allocate", /memory limit of 128/]] as const) {
        const [before] = await machine.untilUp("own", 1);
        const started = await probes.get("own")!.call(method, [], { timeoutMs: 120_000 }).catch(() => Infinity);
        // Where the kernel keeps the limit of processes, the worker lives on.
        if (started as number < 24) continue;
        await machine.untilInstances("own", "a new worker", ([one]) => one?.state === "up" && one.pid !== before!.pid);
        expect((await machine.ok(["logs", "own"])).stdout).toMatch(reason);
      }
    });

    test("the next agent refuses the same to the workers that it adopts", async () => {
      process.kill(agentPid, "SIGKILL");
      await until(() => !isAlive(agentPid), "the agent to die");
      await machine.ok(["up"]);
      for (const probe of probes.values()) expect(await outcome(probe.call("deploy", []))).toMatch(REFUSED);
    });

    test("the neighbour has answered every call meanwhile", async () => {
      await load.more(10);
      expect(load.failures).toEqual([]);
      expect([...load.results.keys()]).toEqual([neighbourPid]);
    });
  });
}

test("the manual names exactly the methods that are open to sandboxes", () => {
  const manual = readFileSync(join(import.meta.dir, "../../../docs/internals/threat-model.md"), "utf8");
  const rows = /^#### The agent's socket$[^#]*/m.exec(manual.replace(/\]\([^)]*\)/g, "]"))![0].match(/^\|.*/gm)!;
  const named = rows.flatMap((row) => [...row.matchAll(/`(\w+)`/g)].map(([, method]) => method!));
  expect(named.sort()).toEqual([...METHOD_LISTS.sandboxed].sort());
});

test.skipIf(lacksLevel("bubblewrap"))(
  "a user deploys the probe, sees it fail, measures it, and ends it all",
  async () => {
    await using machine = new Machine();
    await layOut(machine);
    await machine.cell(["up"]);
    await deployProbe(machine, "probe", "");
    expect((await machine.cell(["ps", "--wide"])).stdout).toMatch(/probe@1 .*bubblewrap/);
    const key = join(machine.home, "keys/identity.pem");
    expect((await machine.cell(["call", "probe", "read", key])).stderr).toMatch(/^error: .*ENOENT/);
    expect((await machine.cell(["call", "probe", "deploy"])).stderr).toStartWith("error: PERMISSION_DENIED");
    const measured = await machine.cell(["bench", "probe", "ping", "--transport", "shm", "-c", "1", "-d", "0.2s"]);
    expect(measured.stdout + measured.stderr).toContain("over shared memory");
    expect(measured.stdout).toMatch(/^ +1 +[\d,]+ +[\d.]+ [num]s .* 0$/m);
    expect((await machine.cell(["down"])).exit).toBe(0);
    expect(processesOf(machine.home)).toEqual([]);
  },
);

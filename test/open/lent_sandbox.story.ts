import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { KIB } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { processEntry } from "../../lib/host/sys/mod.ts";
import { dialUnix } from "../../lib/net/mod.ts";
import { createClient } from "../../lib/rpc/mod.ts";
import { AGENT_SCHEMA, type InstanceStatus } from "../../lib/service/agent_api/mod.ts";
import { lacksLevel } from "../agent/sandbox/skip_unsupported_levels.ts";
import { until } from "../harness/mod.ts";
import { LenderMachine } from "./lender_machine.ts";
import { PRYING_SOURCE } from "./prying_service.ts";

const isRoot = process.geteuid?.() === 0;
const USERS = isRoot && !lacksTools("setpriv") ? ["root", "a normal user"] : ["this user"];

describe.skipIf(lacksLevel("bubblewrap")).each(USERS)("a service lent by %s", (user) => {
  let machine: LenderMachine;
  let name: string;
  const ask = async (method: string, ...args: unknown[]) =>
    JSON.parse(await machine.ok(["call", name, method, ...args.map(String)]));
  const inHome = (...names: string[]): string => join(machine.home, ...names);

  beforeAll(async () => {
    machine = new LenderMachine(user === "a normal user");
    await machine.begin({ LC_OWNERS: "private", TZ: "Europe/Berlin" });
    await machine.ok(["deploy", machine.write("mine.ts", "export function hello(): string { return 'mine'; }")]);
    const capsid = { sandbox: "off", network: "all", read: ["/"], write: ["/"], limits: { memoryBytes: 2 ** 40 } };
    await machine.release("pry", { "index.ts": PRYING_SOURCE }, { allow: ["*@*"], isPublic: true, capsid });
    await machine.release("twin", { "index.ts": PRYING_SOURCE });
    await machine.ok(["lend", "alice", "--memory", "256MiB", "--cpu", "30%", "--disk", "64MiB", "--yes"]);
    name = (await machine.lent("pry")).localService;
  }, 120_000);
  afterAll(() => machine[Symbol.asyncDispose]());

  test("sleeps until it is called, and has none of the owner's variables and secrets", async () => {
    expect(await machine.lent("pry")).toMatchObject({ state: "asleep", release: 1, reason: null });
    await machine.ok(["secret", "set", name, "TOKEN"], { stdin: "private" });
    expect(await ask("variables")).not.toMatch(/private|Berlin|PATH/);
  });

  test("reaches no port and no abstract socket of the machine", async () => {
    const abstract = `cell-test-${crypto.randomUUID()}`;
    using port = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data() {} } });
    using _ = Bun.listen({ unix: `\0${abstract}`, socket: { data() {} } });
    expect(await ask("dialPort", port.port)).not.toBe("done");
    expect(await ask("dialAbstract", abstract)).not.toBe("done");
  });

  test("sees no key, setting or socket of the home", async () => {
    expect(await ask("list", machine.home)).toEqual(["data", "packages", "run"]);
    expect(await ask("list", inHome("run"))).toEqual([".sandboxes", "nucleus.sock"]);
    expect(await ask("list", inHome("data"))).toEqual([name]);
    for (const path of [inHome("keys/local.key"), inHome("keys/host.pem"), inHome("state.db"), "/etc/passwd"]) {
      expect(existsSync(path)).toBe(true);
      expect(await ask("read", path)).toStartWith("ENOENT");
    }
    expect(await ask("dialPath", inHome("run/mine@1.sock"))).not.toBe("done");
  });

  test("calls no service or role, and gets nothing but supervision from the agent", async () => {
    for (const service of ["mine", "dht", "consensus", "gateway", (await machine.lent("twin")).localService]) {
      expect(await ask("call", service, "hello", "[]")).not.toBe("done");
    }
    // The sandbox has this socket as run/nucleus.sock. It refuses even the owner, so no identity can be forged.
    const client = createClient(await dialUnix(inHome("run/.lent/nucleus.sock")), { schema: AGENT_SCHEMA });
    const calls = { status: [], members: [], services: [], activate: ["mine"], reach: ["mine"], publishEvents: [[]] };
    for (const [method, args] of Object.entries({ ...calls, delayEvents: [[]], lendings: [] })) {
      await expect(client.call(method, args)).rejects.toThrow("a lent service may not");
    }
    const instance = { service: name, instance: `${name}@1` };
    const streams = {
      credentialsWithRoots: [{ ...instance, publicKey: new Uint8Array(32) }],
      offerEvents: [name, instance.instance, "{}"],
    };
    for (const [method, args] of Object.entries(streams)) {
      await expect(Array.fromAsync(client.stream(method, args))).rejects.toThrow("a lent service may not");
    }
    await client.close();
  });

  test("starts no process, and no command runs beside it", async () => {
    expect(await ask("spawn")).toStartWith("EPERM");
    expect((await machine.cell(["exec", name, "--", "true"])).stderr).toContain("a lent service starts no process");
  });

  test("writes only to scratch space, which is bounded and does not last", async () => {
    const { CELL_OWN_FOLDER: own } = JSON.parse(await ask("variables"));
    for (const folder of [own, "/", "/dev/shm", machine.home, inHome("run"), inHome("run/.sandboxes")]) {
      expect(await ask("write", join(folder, "file"), 1)).toMatch(/^(?:ENOENT|EROFS)/);
    }
    for (const path of ["/tmp/file", "file"]) {
      expect(await ask("write", path, 5)).toStartWith("ENOSPC");
      expect(await ask("write", path, 1)).toBe("done");
    }
    expect(readdirSync(inHome("data", name))).toEqual([]);
    await machine.ok(["restart", name]);
    expect(await ask("read", "file")).toStartWith("ENOENT");
  });

  test("has a bounded log", async () => {
    await machine.ok(["call", name, "shout", "1000"]);
    const logs = () =>
      readdirSync(inHome("logs")).filter((file) => file.startsWith(name)).map((f) => inHome("logs", f));
    await until(() => logs().some((path) => readFileSync(path, "utf8").includes("noise")), "its output");
    await machine.ok(["call", name, "shout", "1000"]);
    await until(() => logs().some((path) => path.endsWith(".log.1")), "a rotation");
    for (const path of logs()) expect(statSync(path).size).toBeLessThanOrEqual(128 * KIB);
  });

  test("shares the lent CPU with the author's other service", async () => {
    const twin = (await machine.lent("twin")).localService;
    await machine.ok(["call", twin, "ping"]);
    const shares = await Promise.all([name, twin].map((one) => machine.ok(["call", one, "burn", "4000"])));
    expect(Number(shares[0]) + Number(shares[1])).toBeLessThan(0.45);
  });

  test("is killed for more than the lent memory", async () => {
    expect((await machine.cell(["call", name, "hoard", "400"])).exit).not.toBe(0);
    expect(await machine.ok(["call", "mine", "hello"])).toContain("mine");
  });

  test("is killed for holding many connections to the agent", async () => {
    await ask("ping");
    const { exit, stderr } = await machine.cell(["call", name, "hold", inHome("run/nucleus.sock"), "12"]);
    expect(exit).not.toBe(0);
    expect(stderr).toContain("UNAVAILABLE");
  });

  test("does not outlive an agent that is killed, since nobody would watch its limits", async () => {
    await ask("ping");
    const instances = JSON.parse(await machine.ok(["call", "nucleus", "instances"])) as InstanceStatus[];
    const { pid } = instances.find(({ service, pid }) => service === name && pid !== null)!;
    process.kill(JSON.parse(await machine.ok(["call", "nucleus", "status"])).pid, "SIGKILL");
    await until(() => processEntry(pid!)?.isZombie !== false, "the worker's end");
    await machine.ok(["up"]);
    expect(await ask("ping")).toBe("pong");
  });

  test("keeps its name from the owner's deploys", async () => {
    const twin = (await machine.lent("twin")).localService;
    machine.write("cell.toml", "[cell]\n");
    expect((await machine.cell(["deploy", "mine.ts", "--name", twin])).stderr).toContain(
      "a lent service has this name",
    );
  });
});

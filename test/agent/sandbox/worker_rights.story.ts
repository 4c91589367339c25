/** A worker's rights under each sandbox. The results have the order of the columns in docs/internals/threat-model.md. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { landlockAbi } from "../../../lib/host/sys/mod.ts";
import type { RemoteService } from "../../../lib/rpc/routing/mod.ts";
import { until } from "../../harness/mod.ts";
import { sharedDescriptorsOf } from "../../shm/harness/mod.ts";
import { NodeMachine } from "../harness/mod.ts";
import { deployProbe, outcome } from "./deploy_probe.ts";
import { deployStored } from "./deploy_stored.ts";
import { PROBE } from "./probe_service.ts";
import { lacksLevel } from "./skip_unsupported_levels.ts";

setDefaultTimeout(180_000);

/** The `cell.toml` of each probe. A package of an earlier release has no sandbox settings at all. */
const SETTINGS = {
  bubblewrap: "[cell.capsid]\n",
  landlock: '[cell.capsid]\nsandbox = "landlock"\n',
  earlier: undefined,
  off: '[cell.capsid]\nsandbox = "off"\n',
};
const COLUMNS = Object.keys(SETTINGS);
const OFFLINE = ["bubblewrap", "landlock"] as const;
/** The version of Landlock that guards signals and abstract sockets. */
const SCOPES_ABI = 6;

describe.skipIf(lacksLevel("bubblewrap") || lacksLevel("landlock"))("a worker", () => {
  const probes = new Map<string, RemoteService>();
  let machine: NodeMachine;

  const tries = (probe: string, method: string, ...args: unknown[]) => outcome(probes.get(probe)!.call(method, args));
  const succeeds = async (probe: string, method: string, ...args: unknown[]) =>
    (await tries(probe, method, ...args)).startsWith("answered");
  const ofEach = (method: string, ...args: unknown[]) =>
    Promise.all(COLUMNS.map((probe) => succeeds(probe, method, ...args)));

  beforeAll(async () => {
    machine = await NodeMachine.up();
    for (const [name, toml] of Object.entries(SETTINGS)) {
      await machine.ok(["secret", "set", name, "PASSWORD", "--new"], { stdin: `of ${name}` });
      if (toml === undefined) await deployStored(machine, machine.write(`${name}/${name}.ts`, PROBE), { MODE: "test" });
      else await deployProbe(machine, name, toml, ["--env", "MODE=test"]);
      probes.set(name, await machine.connect(name));
    }
  });
  afterAll(() => machine[Symbol.asyncDispose]());

  test("answers calls, and calls others under its own name", async () => {
    for (const probe of COLUMNS) {
      expect(await probes.get(probe)!.call("call", ["off", "caller", []])).toBe(`"${probe}"`);
    }
  });

  test("reads and changes its own data, variables and secrets", async () => {
    for (const probe of COLUMNS) {
      const script = 'echo "$MODE $PASSWORD" > own.txt; cat own.txt';
      expect(await tries(probe, "shell", script)).toBe(`answered "test of ${probe}"`);
      expect(readFileSync(join(machine.home, "data", probe, "own.txt"), "utf8")).toBe(`test of ${probe}\n`);
    }
  });

  test("reads the node's keys and the files of others only without a sandbox", async () => {
    await deployProbe(machine, "neighbour", "", ["--env", "MODE=test"]);
    await machine.ok(["call", "neighbour", "write", "diary"]);
    const { pid } = (await machine.instances("neighbour"))[0]!;
    const files = ["keys/seal.key", "data/neighbour/diary", "logs/neighbour@1.log"];
    for (const path of [...files.map((file) => join(machine.home, file)), `/proc/${pid}/environ`]) {
      expect(await ofEach("read", path), path).toEqual([false, false, false, true]);
    }
  });

  test("manages the node only without a sandbox", async () => {
    expect(await ofEach("call", "nucleus", "status", [])).toEqual([false, false, false, true]);
  });

  test("signals the agent only without a sandbox, or on an older kernel", async () => {
    const isOlder = landlockAbi() < SCOPES_ABI;
    expect(await ofEach("signal", (await machine.status()).pid)).toEqual([false, isOlder, isOlder, true]);
  });

  test("reads and writes its owner's files unless it has its own, and changes modes and times under Landlock", async () => {
    const notes = machine.write("notes", "mine");
    expect(await ofEach("read", notes)).toEqual([false, false, true, true]);
    const changes = [];
    for (const probe of COLUMNS) {
      const file = machine.write(`notes-${probe}`, "mine");
      await tries(probe, "write", file);
      await tries(probe, "setModeAndTimes", file, 0o604, 1);
      const { mode, mtimeMs } = statSync(file);
      changes.push([readFileSync(file, "utf8"), (mode & 0o777) === 0o604, mtimeMs === 1000]);
    }
    const all = ["written", true, true];
    expect(changes).toEqual([["mine", false, false], ["mine", true, true], all, all]);
  });

  test("connects to other Unix sockets, and under bubblewrap only to abstract ones", async () => {
    const path = join(machine.folder, "daemon.sock");
    const abstract = `\0${crypto.randomUUID()}`;
    using _named = Bun.listen({ unix: path, socket: { data() {} } });
    using _abstract = Bun.listen({ unix: abstract, socket: { data() {} } });
    expect(await ofEach("dial", path)).toEqual([false, true, true, true]);
    expect(await ofEach("dial", abstract)).toEqual([true, landlockAbi() < SCOPES_ABI, true, true]);
  });

  test('reaches loopback only with network = "all", over TCP and UDP', async () => {
    const senders = new Set<string>();
    using tcp = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data() {} } });
    const udp = await Bun.udpSocket({
      hostname: "127.0.0.1",
      socket: { data: (_, bytes) => void senders.add(`${bytes}`) },
    });
    using _closing = { [Symbol.dispose]: () => udp.close() };
    for (const level of OFFLINE) {
      await deployProbe(machine, `offline-${level}`, `${SETTINGS[level]}network = "cluster"\n`);
      probes.set(`offline-${level}`, await machine.connect(`offline-${level}`));
    }
    expect(await ofEach("dial", tcp.port)).toEqual([true, true, true, true]);
    expect(await succeeds("offline-bubblewrap", "dial", tcp.port)).toBe(false);
    expect(await succeeds("offline-landlock", "dial", tcp.port)).toBe(false);
    // The datagrams that must not arrive are sent first.
    for (const probe of [...OFFLINE.map((level) => `offline-${level}`), ...COLUMNS]) {
      await tries(probe, "sendDatagram", udp.port, probe);
    }
    await until(() => COLUMNS.every((probe) => senders.has(probe)), "the datagrams");
    expect(senders).toEqual(new Set(COLUMNS));
  });

  test("reads local.key, which opens no memory of another process", async () => {
    expect(await ofEach("read", join(machine.home, "keys/local.key"))).toEqual([true, true, true, true]);
    const client = await machine.connect("off", { transport: "shm" });
    await client.call("ping", []);
    const [segment] = sharedDescriptorsOf((await machine.instances("off"))[0]!.pid!);
    expect(await ofEach("read", segment)).toEqual([false, false, false, true]);
  });

  test("makes a gateway token only without a sandbox", async () => {
    for (const probe of COLUMNS) await tries(probe, "shell", `"$CELL" gateway token create --observe --name ${probe}`);
    expect(JSON.parse((await machine.ok(["gateway", "token", "ls", "--json"])).stdout)).toMatchObject([{
      name: "off",
    }]);
  });

  test("makes a backup only without a sandbox", async () => {
    const script = 'folder=$(mktemp -d); "$CELL" backup --keys "$folder/node"; ls "$folder"; rm -r "$folder"';
    for (const probe of COLUMNS) {
      const expected = probe === "off" ? /\d services.*\nnode$/ : /^error: .*a sandbox hides the node's files.*$/;
      expect(await probes.get(probe)!.call("shell", [script]), probe).toMatch(expected);
    }
  });
});

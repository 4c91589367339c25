import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { statSync } from "node:fs";
import { join } from "node:path";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { isAlive } from "../harness/mod.ts";
import { deployProbe } from "./deploy_probe.ts";
import { lacksLevel } from "./skip_unsupported_levels.ts";

setDefaultTimeout(600_000);

const OWN = "[cell.capsid]\n";
const FAR = `
import { context } from "cell";
export const caller = (): string => context().caller.service ?? "a command";
`;

const LISTENER = `
import { method } from "cell";
let count = 0;
export const take = method({ on: "found" }, (_: {}) => void count++);
export const taken = (): number => count;
`;

describe.skipIf(lacksLevel("bubblewrap"))("services in pid namespaces of their own", () => {
  let cluster: TestCluster;
  let node: ClusterNode;
  let other: ClusterNode;

  /** The output of `cell call`, or its error. */
  async function call(...args: string[]): Promise<string> {
    const { stdout, stderr } = await node.cell(["call", "--raw", ...args]);
    return (stdout + stderr).trim();
  }

  const callFrom = (caller: string, service: string, method: string, ...args: unknown[]): Promise<string> =>
    call(caller, "call", service, method, JSON.stringify(args));
  const runIn = (service: string, command: string): Promise<string> => call(service, "shell", `"$CELL" ${command}`);

  beforeAll(async () => {
    cluster = await TestCluster.start(2);
    [node, other] = cluster.nodes as [ClusterNode, ClusterNode];
    await Promise.all([
      deployProbe(node, "vault", `${OWN}[cell.access]\nallow = ["clerk"]\n`),
      deployProbe(node, "clerk", OWN),
      deployProbe(node, "hermit", `${OWN}network = "none"\n`),
      other.deploy("far", FAR),
    ]);
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  test("know who calls them, and keep their access lists", async () => {
    expect(await call("clerk", "caller")).toBe("a command");
    expect(Number(await call("clerk", "callerPid"))).toBeGreaterThan(2);
    expect(await callFrom("clerk", "vault", "caller")).toBe('"clerk"');
    expect(await runIn("clerk", "call vault caller")).toBe('"clerk"');
    expect(await callFrom("hermit", "vault", "caller")).toMatch(/PERMISSION_DENIED: calling vault: hermit /);
    expect(await runIn("hermit", "call vault caller")).toMatch(/PERMISSION_DENIED: calling vault: hermit /);
    expect(await call("vault", "caller")).toContain("commands at a shell and scripts (cell)");
  });

  test("are certified as themselves only, also through their children", async () => {
    expect(await call("clerk", "certify", "clerk", "clerk@1")).toEndWith("/clerk/clerk@1");
    for (const [service, instance] of [["vault", "vault@1"], ["nucleus", "nucleus"], ["cell", '"2"']] as const) {
      expect(await call("clerk", "certify", service, instance), service).toContain("PERMISSION_DENIED");
    }
    expect(await runIn("clerk", "call far caller")).toBe('"clerk"');
  });

  test("offer no instance of another service to other nodes", async () => {
    const { species } = await until(async () => (await other.discover("vault"))[0], "vault to be known");
    const ports = { quicPort: 0, tlsPort: 0 };
    const offer = { service: "vault", instance: "vault@1", species, release: 1, isRestricted: false, ...ports };
    expect(await call("clerk", "stream", "advertise", JSON.stringify([offer]))).toContain("does not serve vault@1");
  });

  test("look up the cluster, its services and their schemas", async () => {
    const { species } = await until(async () => (await node.discover("far"))[0], "far to be known");
    const answers: [method: string, args: string[], expected: string][] = [
      ["cluster", [], (await node.cluster()).nodeId!],
      ["members", [], other.name],
      ["services", [], "far"],
      ["discover", ["far"], "far@1"],
      ["lookup", ["far"], "far@1"],
      ["speciesSchema", [species], "caller"],
    ];
    for (const [method, args, expected] of answers) {
      expect(await callFrom("clerk", "nucleus", method, ...args), method).toContain(expected);
    }
    await node.ok(["call", "clerk", "stream", "watch", '["far"]']);
  });

  test("publish and handle any event", async () => {
    node.write("listener/cell.toml", OWN);
    await node.ok(["deploy", node.write("listener/listener.ts", LISTENER)]);
    expect(await callFrom("hermit", "nucleus", "eventParties", "found")).toContain("listener");
    expect(await call("hermit", "publish", "found")).toContain("listener.take");
    await until(async () => await call("listener", "taken") === "1", "the event to be handled");
  });

  test("store values with the DHT key of their node, which is closed to others", async () => {
    await node.ok(["deploy", "dht", "--port", "0"]);
    const keyOf = async (one: ClusterNode) => (await one.ok(["dht", "key"])).stdout.trim();
    const stored = await callFrom("clerk", "dht", "store", { key: "color", value: "blue" });
    expect(JSON.parse(stored)).toMatchObject({ author: await keyOf(node) });
    expect(await keyOf(other)).not.toBe(await keyOf(node));
    expect(statSync(join(node.home, "keys/dht.pem")).mode & 0o777).toBe(0o600);
  });

  test('get no bridge to other nodes with network = "none"', async () => {
    expect(await callFrom("clerk", "nucleus", "reach", "far")).toContain("bridge.");
    expect(await callFrom("hermit", "nucleus", "reach", "far")).toMatch(/PERMISSION_DENIED: .*network = "none"/);
  });

  test("do not borrow the rights of a role", async () => {
    await node.ok(["deploy", "autoscaler"]);
    const scale = (service: string) =>
      callFrom("clerk", "autoscaler", "registerPolicy", { cell_name: service, max_instances: 2, target_cpu: 90 });
    expect(await scale("vault")).toMatch(/PERMISSION_DENIED: setting how vault scales: clerk runs in a sandbox/);
    expect(await scale("clerk")).toContain('"max_instances":2');
  });

  test("set any policy at the autoscaler of another node", async () => {
    await deployProbe(other, "visitor", OWN);
    await until(async () => (await other.discover("autoscaler")).length > 0, "the autoscaler to be known");
    const policy = JSON.stringify([{ cell_name: "vault", max_instances: 3, target_cpu: 90 }]);
    expect(await other.call<string>("visitor", "call", "autoscaler", "registerPolicy", policy))
      .toContain('"max_instances":3');
  });

  test("keep callers waiting at an access list while the agent is frozen or dead", async () => {
    const { pid } = await node.json<{ pid: number }>(["call", "nucleus", "status"]);
    process.kill(pid, "SIGSTOP");
    const held = await node.cell(["call", "vault", "ping", "--timeout", "8s"], { env: { CELL_TRANSPORT: "uds" } })
      .finally(() => process.kill(pid, "SIGKILL"));
    expect(held.stderr).toContain("No agent answers");
    await until(() => !isAlive(pid), "the agent to die");
    expect(await call("clerk", "ping")).toBe("pong");
    const waiting = call("vault", "ping");
    expect(await call("vault", "ping", "--timeout", "2s")).toContain("No agent answers");
    await node.ok(["up"]);
    expect(await waiting).toContain("commands at a shell and scripts (cell)");
    expect(await callFrom("clerk", "vault", "caller")).toBe('"clerk"');
  });
});

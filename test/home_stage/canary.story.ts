/** The canary of a service, on a VPS and two boards in three regions: no caller is near it by chance. */
import { expect, test } from "bun:test";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { untilKept, untilNodeSpecsKnown, untilRunning } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, HomeStage, QUICK_HEARTBEAT, until } from "../harness/mod.ts";
import { generatePython, lacksPythonStage, runPython } from "./python_clients.ts";

/** With the variable FAILS, every tenth request fails. */
function helloSource(word: string): string {
  return `let count = 0;
const fails = () => process.env.FAILS !== undefined && ++count % 10 === 0;
export function greet(key: string): string {
  return "${word}";
}
const lacks = (url: string) => url.endsWith(".js") && !url.endsWith("/${word}.js");
export default { fetch: ({ url }: Request) => new Response("${word}", { status: lacks(url) ? 404 : fails() ? 500 : 200 }) };
`;
}

/** A caller that lives on. It returns the release of each answer, or the text of an error. */
const CALLER = `import { connect } from "cell";
const clients = () => Promise.all([connect("hello"), connect("hello", { routing: { strategy: "consistent-hash" } })]);
let connected: ReturnType<typeof clients> | undefined;
export async function request(count: number): Promise<string[]> {
  const words: string[] = [];
  const get = () => fetch("http://127.0.0.1:8080/", { headers: { host: "hello.localhost" } });
  while (words.length < count) words.push(await get().then((response) => response.text(), String));
  return words;
}
export async function visit(count: number): Promise<string[]> {
  const visits: string[] = [];
  const get = (headers: object) => fetch("http://127.0.0.1:8080/", { headers: { host: "hello.localhost", ...headers } });
  while (visits.length < count) {
    const page = await get({ accept: "text/html" });
    const script = await get({ cookie: page.headers.get("set-cookie")?.split(";")[0] ?? "" });
    visits.push(await page.text() + " " + await script.text());
  }
  return visits;
}
export async function script(name: string): Promise<number> {
  return (await fetch("http://127.0.0.1:8080/" + name, { headers: { host: "hello.localhost", referer: "http://hello.localhost/" } })).status;
}
export async function call(count: number, isKeyed: boolean): Promise<string[]> {
  const [plain, keyed] = await (connected ??= clients());
  const words: string[] = [];
  for (let index = 0; index < count; index++) {
    const answer = isKeyed ? keyed.call("greet", [""], { key: String(index) }) : plain.call("greet", [""]);
    words.push(await answer.then(String, String));
  }
  return words;
}
`;

const CALLS = 400;

/** Connects before the canary begins, and keeps its client. It prints the first round of calls in which v2 had its share. */
const LONG_LIVED = `import json, os, time
from hello_client import HelloClient
with HelloClient() as client:
    words = [client.greet("")]
    open("connected", "w").close()
    while os.path.exists("connected"):
        time.sleep(0.1)
    deadline = time.monotonic() + 120
    while abs(words.count("v2") - ${CALLS / 20}) > 1 and time.monotonic() < deadline:
        words = [client.greet("") for _ in range(${CALLS})]
print(json.dumps(words))
`;

function callsFrom(node: ClusterNode, isKeyed = false): Promise<string[]> {
  return node.call<string[]>(`caller-${node.name}`, "call", `count:=${CALLS}`, `isKeyed:=${isKeyed}`);
}

function requestsFrom(node: ClusterNode): Promise<string[]> {
  return node.call<string[]>(`caller-${node.name}`, "request", `count:=${CALLS}`);
}

function countOf(word: string, words: readonly unknown[]): number {
  return words.filter((one) => one === word).length;
}

test.skipIf(lacksPythonStage())(
  "a canary gets its share of all nodes' calls, and one that fails every tenth request is undone",
  async () => {
    const inRegion = (region: string) => ({ region, node: [QUICK_HEARTBEAT] });
    await using stage = await HomeStage.start({
      nodes: { vps: inRegion("dc"), ann: inRegion("home"), bob: inRegion("attic") },
    });
    const { nodes } = stage.cluster;
    const vps = nodes[0]!;
    await untilNodeSpecsKnown(nodes);
    // Without a token, the gateway refuses a sandboxed caller of a service with placement.
    for (const node of nodes) node.write("bare/cell.toml", '[cell.capsid]\nsandbox = "off"\n');
    await Promise.all(nodes.map((node) => node.deploy(`bare/caller-${node.name}`, CALLER)));
    vps.write("cell.toml", "[cell.http]\n");
    await vps.deploy("hello", helloSource("v1"), ["--keep", "every-node"]);
    const client = await generatePython(vps);
    const startCanary = async (word: string, release: number, ...args: string[]): Promise<ClusterNode[]> => {
      await vps.deploy("hello", helloSource(word), ["--canary", "5%", "--observe", "10m", "--detach", ...args]);
      const { node } = await until(
        async () => (await vps.discover("hello")).find((one) => one.release === release),
        "the canary",
      );
      return [stage.cluster.node(node), ...nodes.filter(({ name }) => name !== node)];
    };

    const generated = Promise.all(nodes.map((node) => runPython(node, client, LONG_LIVED)));
    await until(() => nodes.every(({ folder }) => existsSync(join(folder, "connected"))), "the generated clients");
    const [host, ...others] = await startCanary("v2", 2);
    for (const { folder } of nodes) rmSync(join(folder, "connected"));
    for (const words of await generated) expect(Math.abs(countOf("v2", words) - CALLS / 20)).toBeLessThanOrEqual(1);
    expect((await vps.ok(["status", "--all"])).stdout).toContain("release 2 is a canary with 5 % of the calls");
    expect((await vps.cell(["health", "--all"])).stdout).not.toContain("is a canary");
    for (const node of nodes) {
      await until(
        async () => Math.abs(countOf("v2", await callsFrom(node)) - CALLS / 20) <= 1,
        `5 % of the calls of ${node.name}`,
      );
    }
    await until(async () => {
      const lists = await Promise.all([...nodes, ...nodes].map((node) => callsFrom(node, true)));
      const count = countOf("v2", lists[0]!);
      return new Set(lists.map(String)).size === 1 && count > 0 && count < CALLS / 10;
    }, "the same few keys of all nodes to go to the canary");
    const [far] = others as [ClusterNode];
    await far.ok(["deploy", "gateway", "--no-tokens"]);
    let answers: string[] = [];
    await until(
      async () => Math.abs(countOf("v2", answers = await requestsFrom(far)) - CALLS / 20) <= 1,
      () => `5 % of the requests of another node's gateway, not ${countOf("v2", answers)}: ${[...new Set(answers)]}`,
    );
    await until(async () => {
      const visits = await far.call<string[]>(`caller-${far.name}`, "visit", `count:=${CALLS}`);
      const onCanary = countOf("v2 v2", visits);
      return onCanary > 0 && onCanary < CALLS / 10 && onCanary + countOf("v1 v1", visits) === CALLS;
    }, "each visitor to get a page and its script from one release");
    await until(
      async () => await far.call<number>(`caller-${far.name}`, "script", "v2.js") === 200,
      "a browser without the cookie to get the canary's script",
    );
    expect((await vps.ok(["drain", host!.name, "--detach"])).stderr).toContain("only when its canary has ended");
    await vps.ok(["drain", host!.name, "--undo"]);
    await vps.ok(["rollback", "hello"]);
    await untilRunning(vps, nodes.map(({ name }) => `${name}:3`));

    // Nobody calls the release before on the canary's node, so only the other nodes show that it fails no call.
    const [failing] = await startCanary("v3", 4, "--env", "FAILS=1");
    const words: string[] = [];
    await until(
      async () => {
        words.push(...await requestsFrom(far));
        return (await vps.ask<{ undone: object | null }>("kept", "hello")).undone;
      },
      "the canary to be undone",
      3 * MINUTE,
    );
    expect(countOf("v3", words)).toBeGreaterThan(0);
    // After a pause of the machine, the gateway may give single requests to whichever instance it reaches first.
    expect(countOf("v3", words) / words.length).toBeLessThan(0.06);
    const kept = await untilKept(vps, ({ problems }) => problems.length === 0, "the release before on all nodes");
    expect(kept).toMatchObject({ release: 3, undone: { release: 4, node: failing!.name } });
  },
  10 * MINUTE,
);

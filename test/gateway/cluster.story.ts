import { expect, test } from "bun:test";
import { appendFileSync } from "node:fs";
import type { Status } from "../../lib/gateway/role_api.ts";
import { ClusterNode, Lan, TestCluster, until, whyNoLan } from "../harness/mod.ts";
import { RawHttp } from "./raw_http.ts";
import { TestGateway } from "./test_gateway.ts";

const TABLE = "[gateway]\ntokens = false\nhttp = 0\nconsul = false\ndns = false\n";

function version(more: string): string {
  return `import { context } from "cell";
export function who(): { caller?: string; more: string } { return { caller: context().caller.service, more: "${more}" }; }
export function ${more}() { return 1; }`;
}

/** Writes node.toml with this table and restarts the agent. */
async function restartWith(node: ClusterNode, table: string): Promise<void> {
  node.configure();
  appendFileSync(`${node.home}/node.toml`, table);
  await node.ok(["restart", "nucleus"]);
}

function listening(node: ClusterNode, isWanted: (status: Status) => boolean = () => true): Promise<Status> {
  return until(async () => {
    const { exit, stdout } = await node.cell(["call", "gateway", "status"]);
    return exit === 0 && isWanted(JSON.parse(stdout)) ? JSON.parse(stdout) as Status : undefined;
  }, "the gateway to listen");
}

test.concurrent("[gateway] gives a node a gateway that calls the whole cluster, as itself", async () => {
  await using cluster = await TestCluster.start(2);
  const [edge, inner] = cluster.nodes as [ClusterNode, ClusterNode];
  expect((await edge.status()).services).toEqual([]);
  await restartWith(edge, TABLE);
  let { http } = await listening(edge);
  const post = async (path: string): Promise<[number, unknown]> => {
    const response = await fetch(`http://${http}${path}`, { method: "POST" });
    return [response.status, await response.json()];
  };
  const untilStatus = (path: string, status: number) =>
    until(async () => (await post(path))[0] === status, `${path} to answer with ${status}`);

  for (const [name, allowed] of [["open", "gateway"], ["closed", "billing"]]) {
    inner.write(`${name}/cell.toml`, `[cell.access]\nallow = ["${allowed}"]\n`);
    await inner.ok(["deploy", inner.write(`${name}/${name}.ts`, version("first"))]);
  }
  await inner.ok(["deploy", "vivaldi", "--name", "distances"]);
  await untilStatus("/open/who", 200);
  expect(await post("/open/who")).toEqual([200, { caller: "gateway", more: "first" }]);
  await untilStatus("/closed/who", 403);
  await untilStatus("/distances/stats", 403);
  const document = await (await fetch(`http://${http}/openapi.json`)).json() as { paths: object };
  expect(Object.keys(document.paths)).toEqual(["/open/first", "/open/who"]);

  // A new release loses no call, and its methods are found.
  let isSwapping = true;
  const statuses = new Set<number>();
  const load = (async () => {
    while (isSwapping) statuses.add((await post("/open/who"))[0]);
  })();
  await inner.ok(["swap", "open", inner.write("open/open.ts", version("second")), "--force", "--observe", "100ms"])
    .finally(() => isSwapping = false);
  await load;
  expect([...statuses]).toEqual([200]);
  await untilStatus("/open/second", 200);

  // A call starts a service that sleeps.
  await edge.deploy("sleepy", version("first"));
  await edge.ok(["scale", "sleepy", "0"]);
  expect(await post("/sleepy/first")).toEqual([200, 1]);

  await restartWith(edge, TABLE.replace("dns = false", "dns = 0"));
  ({ http } = await listening(edge, ({ dns }) => dns !== null));
  await untilStatus("/open/who", 200);
  await restartWith(edge, "");
  await until(async () => (await edge.status()).services.every(({ name }) => name !== "gateway"), "the gateway to go");
}, 300_000);

test.concurrent("a connection whose headers never end is closed", async () => {
  await using cluster = TestCluster.ofHomes(1);
  const gateway = await TestGateway.start(cluster.nodes[0]!);
  using slow = new RawHttp(gateway.portOf("http"), "GET /healthz HTTP/1.1\r\nHost: localhost\r\nX: ");
  await until(() => slow.isClosed || void slow.socket.write("x"), "the connection to be closed");
  expect(slow.received).not.toContain("200");
  expect((await gateway.fetch("/healthz")).status).toBe(200);
  expect((await gateway.fetch("/readyz")).status).toBe(503);
}, 120_000);

const hasLan = whyNoLan() === undefined;

test.concurrent.skipIf(!hasLan)(
  "another address than loopback needs tokens, and warns of its lack of TLS (needs root)",
  async () => {
    using lan = new Lan(1);
    const host = lan.hosts[0]!;
    await using node = new ClusterNode("pi", { host });
    const gateway = await TestGateway.start(node, ["--http", "0.0.0.0:0"]);
    expect(gateway.running.stderr).toMatch(/warn: http at 0\.0\.0\.0:\d+ is open to other machines and has no TLS/);
    const script = node.write(
      "ask.ts",
      `for (const authorization of ["", "Bearer ${await gateway.token("--observe")}"]) {
      console.log((await fetch("http://${host.address}:${
        gateway.portOf("http")
      }/openapi.json", { headers: { authorization } })).status);
    }`,
    );
    expect((await node.ok(["run", script])).stdout).toBe("401\n200\n");
  },
  120_000,
);

import { expect, test } from "bun:test";
import { execFileSync } from "node:child_process";
import { networkInterfaces } from "node:os";
import { type ClusterNode, TestCluster } from "../harness/mod.ts";

const hasSix = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === "::1"));
const HELLO = `export function greet(): string { return process.env["NODE_NAME"] ?? "?"; }\n`;

interface Found {
  instance: string;
  endpoints: string[];
}

/** What a node sees of a service, after another one has called it over the network. */
async function calledFrom(cluster: TestCluster): Promise<{ own: Found[]; other: Found[] }> {
  const [one, two] = cluster.nodes as [ClusterNode, ClusterNode];
  await one.deploy("hello", HELLO, ["--env", "NODE_NAME=one"]);
  for (const transport of ["quic", "tls"]) {
    const { stdout } = await two.ok(["call", "hello", "greet"], { env: { CELL_TRANSPORT: transport } });
    expect(stdout).toContain("one");
  }
  const ask = (node: ClusterNode) => node.call<Found[]>("nucleus", "discover", "hello");
  return { own: await ask(one), other: await ask(two) };
}

test.skipIf(!hasSix)("nodes that listen at IPv6 addresses join, and call each other there", async () => {
  const network = ['host = "::"', 'addresses = ["::1"]'];
  await using cluster = await TestCluster.start({ one: { network }, two: { network } });
  const { own, other } = await calledFrom(cluster);
  expect(other[0]!.endpoints.filter((one) => /^(quic|tls):\[::1\]:\d+$/.test(one))).toHaveLength(2);
  // They listen at all addresses, and callers on the same machine use this one.
  expect(own[0]!.endpoints.filter((one) => /^(quic|tls):127\.0\.0\.1:\d+$/.test(one))).toHaveLength(2);
});

test("a node that is reached by a name is, and its instances keep to their ports", async () => {
  const network = [
    'host = "127.0.0.1"',
    'addresses = ["localhost"]',
    'instance_ports = "26100-26139"',
    "multicast = true",
  ];
  await using cluster = await TestCluster.start({ one: { network }, two: {} });
  const { other } = await calledFrom(cluster);
  const ports = other[0]!.endpoints.filter((one) => !one.startsWith("relay:")).map((one) =>
    Number(one.split(":").at(-1))
  );
  expect(other[0]!.endpoints[0]).toStartWith("quic:localhost:");
  expect(ports.every((port) => port >= 26_100 && port <= 26_139)).toBe(true);

  // With `host`, the sockets for multicast and for outgoing QUIC are not on all interfaces either.
  if (Bun.which("ss") === null) return;
  const pids = cluster.nodes.flatMap((node) => node.pids());
  const hosts = execFileSync("ss", ["-Hlunp"], { encoding: "utf8" }).split("\n")
    .filter((line) => pids.some((pid) => line.includes(`pid=${pid},`)))
    .map((line) => line.split(/\s+/)[3]!.replace(/:\d+$/, ""));
  expect(hosts).toContain("127.0.0.1");
  expect(hosts.filter((host) => ["0.0.0.0", "[::]", "*"].includes(host))).toEqual([]);
});

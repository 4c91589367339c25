import { expect, test } from "bun:test";
import { type ClusterNode, Lan, TestCluster, until, whyNoRouter } from "../harness/mod.ts";

const why = whyNoRouter();

const ECHO =
  "export const length = (text: string) => text.length;\nexport const text = (n: number) => 'x'.repeat(n);\n";

async function untilCarried(caller: ClusterNode): Promise<void> {
  const isCarried = async () => (await caller.discover("echo"))[0]?.endpoints[0]?.includes("/") === true;
  await until(isCarried, `${caller.name} to know a carrier of echo`);
}

test.skipIf(why !== undefined)(
  `boards with one address behind two routers serve a VPS and each other${
    why === undefined ? "" : ` (skipped: ${why})`
  }`,
  async () => {
    using lan = new Lan(3);
    const hosts = { vps: { host: lan.hosts[0]! }, ann: { host: lan.behind(1) }, bob: { host: lan.behind(2) } };
    await using cluster = await TestCluster.start(hosts);
    const [vps, ann, bob] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
    const isManaged = async (from: ClusterNode) => (await from.cell(["status", "--on", "ann"])).exit === 0;
    await until(() => isManaged(vps), "the VPS to reach the agent of ann");
    await vps.deploy("echo", ECHO, ["--on", "ann"]);
    for (const caller of [vps, bob]) {
      await untilCarried(caller);
      expect(await caller.call<string>("echo", "text", "1000000")).toHaveLength(1_000_000);
    }
    await until(() => isManaged(bob), "bob to reach the agent of ann");

    // The carrier begins anew, and a service that sleeps behind a router is woken through it.
    await ann.ok(["scale", "echo", "0"]);
    await vps.ok(["restart", "nucleus"]);
    await until(() => isManaged(bob), "bob to reach the agent of ann again");
    await until(async () => (await bob.cell(["call", "echo", "length", "four"])).stdout === "4\n", "echo to be woken");
    await cluster.untilAgreed();
  },
);

test.skipIf(why !== undefined)(
  `laptops with firewalls serve a server on their LAN and each other${why === undefined ? "" : ` (skipped: ${why})`}`,
  async () => {
    using lan = new Lan(3);
    using _annsWall = lan.dropping(1, 'iifname "eth0" ct state new');
    using _bobsWall = lan.dropping(2, 'iifname "eth0" ct state new');
    const hosts = { server: { host: lan.hosts[0]! }, ann: { host: lan.hosts[1]! }, bob: { host: lan.hosts[2]! } };
    await using cluster = await TestCluster.start(hosts);
    const [server, ann, bob] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
    await ann.deploy("echo", ECHO);
    for (const caller of [server, bob]) {
      const hasRelay = async () => (await caller.discover("echo"))[0]?.endpoints.some((one) => one.includes("/"));
      await until(hasRelay, `${caller.name} to know a relay of echo`);
      expect(await caller.call<number>("echo", "length", "four")).toBe(4);
    }
    await cluster.untilAgreed();
  },
);

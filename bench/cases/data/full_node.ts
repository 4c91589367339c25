import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { MemberStatus } from "../../../lib/store/role_api.ts";
import { makeCertificate, PUBLIC_OPTIONS } from "../../../test/gateway/public/public_setup.ts";
import { type CaseContext, type ClusterHome, freePort } from "../../harness/mod.ts";
import { until } from "../consensus/mod.ts";
import { DataCluster, NORMAL, rowsSource } from "./data_cluster.ts";

const HOST = "site.test";
const SITE_SOURCE = `export default { fetch: () => new Response("ok") };\n`;

/** A node that has everything, and one of the two others. */
export interface FullNode {
  readonly node: ClusterHome;
  readonly other: ClusterHome;
  /** Resolves when the node's member leads the store. A pause of the machine may have caused an election. */
  takeLeadership(): Promise<void>;
}

/**
 * Starts three nodes, and returns the one that has everything: the store's leader, a public gateway, the exactly-one service
 * `site` with a published host, and the service `rows` with three copies. The others have a follower and a copy each.
 */
export async function startFullNode(context: CaseContext): Promise<FullNode> {
  const cluster = await DataCluster.start(context, 3);
  const node = await cluster.deploy("rows", rowsSource(NORMAL));
  await node.cell("call", "rows", "greet", "name=x");
  await deploySite(cluster, node);
  await publishSite(context, node);
  const takeLeadership = (): Promise<void> => makeLeader(cluster, node);
  await takeLeadership();
  return { node, other: cluster.homes.find((home) => home !== node)!, takeLeadership };
}

async function makeLeader(cluster: DataCluster, node: ClusterHome): Promise<void> {
  await until("the node's member to lead three voters", async () => {
    const members = await node.askInstance<MemberStatus[]>("consensus@1", "members").catch(() => []);
    if (members.filter(({ role }) => role !== "learner").length < 3) return undefined;
    const own = members.find((member) => member.node === cluster.names.get(node))!;
    if (own.role === "leader") return true;
    await node.cell("consensus", "transfer", own.member).catch(String);
    return undefined;
  });
}

/** The process of a service's instance on a node; undefined unless one is up. */
export async function pidOf(home: ClusterHome, service: string): Promise<number | undefined> {
  const instances = await home.instances();
  return instances.find(({ instance, state }) => instance.startsWith(`${service}@`) && state === "up")?.pid ??
    undefined;
}

async function deploySite({ homes, names }: DataCluster, node: ClusterHome): Promise<void> {
  const folder = dirname(node.write("site", SITE_SOURCE));
  writeFileSync(join(folder, "cell.toml"), `[cell.http]\nhosts = ["${HOST}"]\n`);
  await node.cell("deploy", folder, "--keep", "exactly-one");
  for (const home of homes.filter((home) => home !== node)) {
    if (await pidOf(home, "site") !== undefined) await node.cell("move", "site", names.get(home)!, names.get(node)!);
  }
  await until("the site to run on the node", () => pidOf(node, "site"));
}

async function publishSite({ resources }: CaseContext, node: ClusterHome): Promise<void> {
  const { chain, key } = makeCertificate(resources.temporaryDirectory(), HOST);
  const https = `127.0.0.1:${freePort()}`;
  const listeners = ["http", "consul", "dns"].map((name) => `--${name}=127.0.0.1:${freePort()}`);
  const options = PUBLIC_OPTIONS.filter((option) => !option.startsWith("--public-https"));
  await node.cell("deploy", "gateway", ...listeners, ...options, `--public-https=${https}`);
  await node.cell("domains", "cert", HOST, chain, key);
  const request = { headers: { host: HOST }, tls: { ca: Bun.file(chain), serverName: HOST }, keepalive: false };
  await until(
    "the site to answer",
    () => fetch(`https://${https}/`, request).then(({ ok }) => ok || undefined, () => undefined),
  );
}

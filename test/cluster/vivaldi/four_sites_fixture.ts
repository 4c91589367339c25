import { type ClusterNode, TestCluster, Wan } from "../../harness/mod.ts";

export const SITES = ["home", "near", "east", "west"] as const;
/** Long enough that a busy machine's delays count little. */
export const RTTS_MS = [
  [0, 80, 220, 240],
  [80, 0, 160, 280],
  [220, 160, 0, 340],
  [240, 280, 340, 0],
] as const;

const WHERE = "export function where(): string { return process.env.SITE!; }";

/** Four nodes without zones behind delays. All but `home` run the service `where`, which answers with its site. */
export class FourSites implements AsyncDisposable {
  readonly home: ClusterNode;

  private constructor(readonly cluster: TestCluster, private readonly wan: Wan) {
    this.home = cluster.node("home");
  }

  /** The agents and the services run. No node has joined yet. */
  static async start(): Promise<FourSites> {
    const wan = await Wan.start(RTTS_MS);
    const nodes = wan.hosts.map((host, site) => {
      const network = [`addresses = ["${host.address}"]`, "multicast = false"];
      return [SITES[site], { host, network }];
    });
    const sites = new FourSites(TestCluster.ofHomes(Object.fromEntries(nodes)), wan);
    const starts = await Promise.allSettled(sites.cluster.nodes.map(async (node) => {
      await node.up();
      if (node !== sites.home) await node.deploy("where", WHERE, ["--env", `SITE=${node.name}`]);
    }));
    const failed = starts.find((start) => start.status === "rejected");
    if (failed === undefined) return sites;
    await sites[Symbol.asyncDispose]();
    throw failed.reason;
  }

  /** Makes one cluster of them. */
  async join(): Promise<void> {
    const token = await this.home.token(SITES.length - 1);
    await Promise.all(this.cluster.nodes.slice(1).map((node) => node.join(token)));
  }

  /** The site that answers a new caller at `home`, which has measured nothing; undefined if none does. */
  async answering(): Promise<string | undefined> {
    const { exit, stdout } = await this.home.cell(["call", "where", "where"]);
    return exit === 0 ? JSON.parse(stdout) : undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await using _wan = this.wan;
    await this.cluster[Symbol.asyncDispose]();
  }
}

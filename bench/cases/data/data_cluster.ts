import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { NodeStatus, OwnedDataStatus } from "../../../lib/service/agent_api/mod.ts";
import { Wan, whyNoWan } from "../../../test/harness/mod.ts";
import { type AgentHome, type CaseContext, ClusterHome, LoadClient } from "../../harness/mod.ts";
import { until } from "../consensus/mod.ts";

export const NORMAL = "PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;";
export const FULL = "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;";

/** A service whose `greet` inserts a row of 100 bytes, unless `writes` is false. */
export function rowsSource(pragmas: string, writes = true): string {
  return `import { Database } from "bun:sqlite";
const db = new Database("rows.db");
db.run("${pragmas} CREATE TABLE IF NOT EXISTS rows (text)");
const insert = db.query("INSERT INTO rows VALUES (?)");
export function greet({ name }: { name: string }): { greeting: string } {
  ${writes ? "insert.run(name.padEnd(100));" : ""}
  return { greeting: "Hello, " + name + "!" };
}
export function fill(megabytes: number): void {
  while (megabytes-- > 0) db.run("INSERT INTO rows VALUES (randomblob(1000000))");
}
`;
}

/** The rate of the line of `startLine`. */
export const LINE_BITS_PER_SECOND = 100e6;
const LINE_RTT_MS = 30;

/** Starts two hosts with a line of 30 ms and 100 Mbit/s. If this machine cannot, says why and returns undefined. */
export async function startLine({ progress }: CaseContext): Promise<Wan | undefined> {
  const reason = whyNoWan();
  if (reason !== undefined) return void progress(`skipped: ${reason}`);
  return await Wan.start([[0, LINE_RTT_MS], [LINE_RTT_MS, 0]], { bitsPerSecond: LINE_BITS_PER_SECOND });
}

/** A cluster on the loopback interface, or on a shaped line. */
export class DataCluster {
  readonly homes: ClusterHome[] = [];
  readonly names = new Map<ClusterHome, string>();

  private constructor(private readonly context: CaseContext) {}

  static async start(context: CaseContext, nodes: number): Promise<DataCluster> {
    const cluster = new DataCluster(context);
    while (cluster.homes.length < nodes) await cluster.addNode();
    return cluster;
  }

  /** Starts a node on each host. */
  static async onLine(context: CaseContext, wan: Wan): Promise<DataCluster> {
    const cluster = new DataCluster(context);
    for (const [site, { address }] of wan.hosts.entries()) await cluster.addNode(address, wan.on(site, []));
    return cluster;
  }

  /** For the parameters, see `ClusterHome.up`. */
  async addNode(address?: string, launcher?: readonly string[]): Promise<void> {
    const home = await ClusterHome.up(this.context, address, launcher);
    if (this.homes.length > 0) await home.cell("join", await this.homes[0]!.token());
    this.homes.push(home);
    this.names.set(home, (await home.askInstance<NodeStatus>("nucleus", "status")).node);
  }

  /** Resolves to the node that runs the service. */
  async deploy(service: string, source: string, hasCopies = true): Promise<ClusterHome> {
    const first = this.homes[0]!;
    const folder = dirname(first.write(service, source));
    if (hasCopies) writeFileSync(join(folder, "cell.toml"), "[cell.data]\ncopies = 3\n");
    await first.cell("deploy", folder);
    return hasCopies ? await this.untilInSync(service) : first;
  }

  /** The owner, if every other node has a copy that is in sync. */
  async ownerInSync(service: string): Promise<ClusterHome | undefined> {
    const text = await this.homes[0]!.cell("data", service, "--json").catch(() => "{}");
    const { copies = [] } = JSON.parse(text) as Partial<OwnedDataStatus>;
    if (copies.filter(({ state }) => state === "in sync").length < this.homes.length - 1) return undefined;
    return this.homes.find((home) => this.names.get(home) === copies[0]?.node);
  }

  untilInSync(service: string): Promise<ClusterHome> {
    return until(`the copies of ${service}`, () => this.ownerInSync(service));
  }
}

/** Starts a program of `load/` on a node, and waits for its first answer. */
export async function startCaller(
  home: AgentHome,
  target: string,
  file = "cell_client.ts",
  ...args: string[]
): Promise<LoadClient> {
  const program = home.startClient(file, target, ...args);
  await program.answer();
  return new LoadClient(program);
}

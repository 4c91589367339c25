import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { NodeStatus, OwnedDataStatus } from "../../../lib/service/agent_api/mod.ts";
import { type CaseContext, ClusterHome, LoadClient } from "../../harness/mod.ts";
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

/** A cluster on the loopback interface. */
export class DataCluster {
  readonly homes: ClusterHome[] = [];
  readonly names = new Map<ClusterHome, string>();

  private constructor(private readonly context: CaseContext) {}

  static async start(context: CaseContext, nodes: number): Promise<DataCluster> {
    const cluster = new DataCluster(context);
    while (cluster.homes.length < nodes) await cluster.addNode();
    return cluster;
  }

  async addNode(): Promise<void> {
    const home = await ClusterHome.up(this.context);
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
export async function startCaller(home: ClusterHome, target: string, file = "cell_client.ts"): Promise<LoadClient> {
  const program = home.startClient(file, target);
  await program.answer();
  return new LoadClient(program);
}

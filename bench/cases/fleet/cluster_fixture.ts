import type { FleetStatus } from "../../../lib/service/agent_api/mod.ts";
import { CellError, SECOND } from "../../../lib/base/mod.ts";
import { type CaseContext, ClusterHome } from "../../harness/mod.ts";

const POLL_MS = 50;
const WAIT_MS_MAX = 90 * SECOND;

/** Nodes on the loopback interface, with the default timings, that keep services together. */
export class KeptCluster {
  /** By the node's name. */
  readonly homes = new Map<string, ClusterHome>();
  #version = 0;

  private constructor(private readonly context: CaseContext, readonly first: ClusterHome) {}

  /** Starts `count` nodes, and waits until the first one can place replicas on all. */
  static async start(context: CaseContext, count: number): Promise<KeptCluster> {
    const cluster = new KeptCluster(context, await ClusterHome.up(context));
    await cluster.#add(cluster.first);
    while (cluster.homes.size < count) await cluster.join();
    return cluster;
  }

  /** One more node joins. */
  async join(): Promise<void> {
    const home = await ClusterHome.up(this.context);
    await home.cell("join", await this.first.token());
    await this.#add(home);
    await waitFor("the records of all nodes", async () => {
      const { nodes } = await this.first.askInstance<FleetStatus>("nucleus", "fleet");
      return nodes.filter(({ canKeep }) => canKeep).length === this.homes.size;
    });
  }

  /** Writes a version of examples/hello.ts that no node has had, as NAME.ts; returns its path. */
  nextVersion(name: string): string {
    return this.first.writeHello(name, `\nprocess.env.VERSION = "${++this.#version}";\n`);
  }

  /** The names of the nodes on which a service answers, as `observer` sees it. */
  async nodesOf(service: string, observer = this.first): Promise<string[]> {
    const { services } = await observer.askInstance<FleetStatus>("nucleus", "fleet");
    const holders = services.find(({ name }) => name === service)?.holders ?? [];
    return holders.filter(({ up }) => up > 0).map(({ node }) => node);
  }

  async #add(home: ClusterHome): Promise<void> {
    const { node } = await home.askInstance<{ node: string }>("nucleus", "cluster");
    this.homes.set(node, home);
  }
}

/** Resolves when `holds` does. Throws DEADLINE_EXCEEDED after 90 s. */
export async function waitFor(what: string, holds: () => Promise<boolean>): Promise<void> {
  for (const startedAt = performance.now(); !await holds(); await Bun.sleep(POLL_MS)) {
    if (performance.now() - startedAt > WAIT_MS_MAX) throw new CellError("DEADLINE_EXCEEDED", `waiting for ${what}`);
  }
}

/** How long `work` takes. */
export async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await work();
  return (performance.now() - startedAt) / 1000;
}

import { SECOND, toCellError } from "../../base/mod.ts";
import type { Member } from "../../service/agent_api/mod.ts";
import { connectToAgent } from "../../service/agent_client/mod.ts";
import { buildOverview } from "../dashboard/mod.ts";
import { NodeReportTracker, PeerAgentConnection, POLLED_NODES_MAX } from "../poller/mod.ts";
import type { FindingGroup } from "./core/mod.ts";
import { ProblemFinder } from "./problems.ts";

const ASK_MS_MAX = 5 * SECOND;

/**
 * Polls all agents, and judges their reports as the dashboard does. `ClusterPoller` would not do: it consumes the counters of
 * ended processes, which a gateway on this node needs.
 */
export class Survey {
  readonly #nodes = new Map<string, { readonly agent: PeerAgentConnection; readonly tracker: NodeReportTracker }>();
  readonly #finder = new ProblemFinder();

  /** Polls the agents and returns the cluster's current problems. Throws if this node's own agent does not answer. */
  async problems(): Promise<FindingGroup[]> {
    await using own = await connectToAgent({ timeoutMs: ASK_MS_MAX });
    const [members, catalog, { services: kept }] = await Promise.all([own.members(), own.discover(), own.fleet()]);
    const polled = members.filter(({ state }) => state !== "left").slice(0, POLLED_NODES_MAX);
    this.#retain(polled);
    await Promise.all(polled.map((member) => this.#poll(member)));
    const nodes = members.map((member) =>
      (this.#nodes.get(member.id)?.tracker ?? new NodeReportTracker()).facts(member, performance.now())
    );
    // Only a gateway knows the usual latencies and the missed services. Neither causes a notification.
    const usualP99Micros = (): undefined => undefined;
    const sources = { nodes, catalog, kept, missed: new Set<string>(), rttMs: new Map(), usualP99Micros };
    return this.#finder.problemsOf(buildOverview(sources, () => true).findings, performance.now());
  }

  /** Closes the connections until the next poll. */
  close(): void {
    this.#retain([]);
  }

  #retain(members: readonly Member[]): void {
    for (const [id, { agent }] of this.#nodes) {
      if (members.some((member) => member.id === id)) continue;
      agent.close();
      this.#nodes.delete(id);
    }
  }

  async #poll({ id, state }: Member): Promise<void> {
    const create = () => ({ agent: new PeerAgentConnection(id), tracker: new NodeReportTracker() });
    const { agent, tracker } = this.#nodes.getOrInsertComputed(id, create);
    if (state === "failed") return agent.close();
    tracker.onAsked(performance.now());
    try {
      tracker.onReport(await agent.report(), [], performance.now());
    } catch (error) {
      tracker.onError(toCellError(error));
    }
  }
}

import {
  CellError,
  holdsWithin,
  mapConcurrent,
  MS,
  nameList,
  NOT_REACHABLE,
  SECOND,
  toCellError,
} from "../../lib/base/mod.ts";
import type { Domain, PublicNodeStatus } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent, NODES_AT_ONCE_MAX } from "../../lib/service/agent_client/mod.ts";
import { askForAdvice } from "../terminal/advice_query.ts";

const ANSWER_MS_MAX = 15 * SECOND;
const POLL_MS = 200 * MS;

/** The advice to show if the cluster has no public node. */
export const GO_PUBLIC = "On the node that the internet reaches, run: cell deploy gateway --public";

/** A public node, with its last reported status. */
export interface PublicNode {
  readonly id: string;
  agent: AgentClient;
  status: PublicNodeStatus;
}

/** Connections to the public nodes of the cluster. */
export class PublicNodes implements AsyncDisposable {
  /** The public nodes, sorted by name. */
  nodes: PublicNode[] = [];
  /** A message for each gateway node that did not answer. */
  readonly silent: string[] = [];
  /** A message for each public node that was not asked, because it has failed or was shut down. */
  absent: string[] = [];
  /** A note to print before `GO_PUBLIC` if members are offline, since one of them may be public. Otherwise empty. */
  offNote = "";
  /** Whether any node runs a gateway, public or not. */
  hasGateway = false;
  readonly #connections = new AsyncDisposableStack();

  /** Connects to this node and to all other nodes that run a gateway, and fetches their status. */
  static async connect(): Promise<PublicNodes> {
    const found = new PublicNodes();
    const own = await found.#connect();
    const [members, gateways] = await Promise.all([own.members(), own.discover("gateway")]);
    found.hasGateway = gateways.length > 0;
    const off = members.filter(({ state }) => state !== "alive").map(({ name }) => name);
    if (off.length > 0) {
      found.offNote = `These nodes are ${NOT_REACHABLE}, or are off: ${
        nameList(off)
      }. If one of them is public, check it. `;
    }
    const asked = members.filter(({ id, isSelf }) => isSelf || gateways.some(({ nodeId }) => nodeId === id));
    await mapConcurrent(asked, NODES_AT_ONCE_MAX, async ({ id, name, isSelf }) => {
      try {
        const agent = isSelf ? own : await found.#connect(id);
        const status = await agent.publicNode();
        if (status) found.nodes.push({ id, agent, status });
      } catch (error) {
        found.silent.push(`${name} runs a gateway, and does not report its domains: ${toCellError(error).message}`);
      }
    });
    const absent = (await absentPublicNodes(own)).filter((node) => !asked.some(({ name }) => name === node));
    found.absent = absent.map((node) => `the public node ${node} is off, or ${NOT_REACHABLE}`);
    found.nodes.sort((one, other) => one.status.node.localeCompare(other.status.node));
    return found;
  }

  /**
   * The first public node by name, to which commands send certificate changes. Throws FAILED_PRECONDITION if there is
   * no public node.
   */
  get first(): PublicNode {
    if (this.nodes[0] !== undefined) return this.nodes[0];
    throw new CellError("FAILED_PRECONDITION", this.silent[0] ?? `no public gateway runs. ${this.offNote}${GO_PUBLIC}`);
  }

  /**
   * One row for each host. If the nodes disagree, a row with an error wins, and otherwise the row with the oldest
   * certificate.
   */
  get domains(): Domain[] {
    const endOf = ({ expiresAt }: Domain): number => expiresAt?.getTime() ?? 0;
    const rows = this.nodes.flatMap(({ status }) => status.domains).sort((one, other) => endOf(one) - endOf(other));
    return [...Map.groupBy(rows, ({ host }) => host).values()].map((same) =>
      same.find(({ error }) => error) ?? same[0]!
    )
      .sort((one, other) => one.host.localeCompare(other.host));
  }

  /** Polls until `holds` is true for every node that answers. Returns false on timeout. */
  async until(holds: (status: PublicNodeStatus) => boolean, timeoutMs: number): Promise<boolean> {
    const all = this.nodes;
    return await holdsWithin(timeoutMs, async () => {
      const answering = (await Promise.all(all.map(async (node) => await this.#refresh(node) ? [node] : []))).flat();
      if (answering.length > 0) this.nodes = answering;
      return answering.length > 0 && answering.every(({ status }) => holds(status));
    }, { intervalMs: POLL_MS });
  }

  /** Waits until the gateways serve the certificates of these hosts, or their orders have failed. */
  untilOrdered(hosts: readonly string[], timeoutMs: number): Promise<boolean> {
    return this.until(
      ({ isLoaded, ordering }) => isLoaded && !hosts.some((host) => ordering.includes(host)),
      timeoutMs,
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#connections.disposeAsync();
  }

  /**
   * Refreshes a node's status, and returns whether the node answered. Reconnects if needed, since the connection closes
   * when that node's agent exits.
   */
  async #refresh(node: PublicNode): Promise<boolean> {
    const status = await node.agent.publicNode().catch(() => undefined);
    if (status) node.status = status;
    else if (status === undefined) node.agent = await this.#connect(node.id).catch(() => node.agent);
    return Boolean(status);
  }

  async #connect(node?: string): Promise<AgentClient> {
    return this.#connections.use(await connectToAgent({ node, timeoutMs: ANSWER_MS_MAX }));
  }
}

/** The names of the public nodes that have failed or were shut down, according to their last records. */
export async function absentPublicNodes(agent: AgentClient): Promise<string[]> {
  const absent = (await agent.members()).filter(({ state, isSelf }) => !isSelf && ["failed", "left"].includes(state));
  if (absent.length === 0) return [];
  const exposures = await askForAdvice("which nodes are public", agent.nodeExposures()) ?? [];
  return absent.map(({ name }) => name).filter((name) =>
    exposures.some(({ node, isPublic }) => node === name && isPublic)
  );
}

/** Formats a date as "2027-03-26". */
export function dayText(date: Date): string {
  return date.toISOString().slice(0, 10);
}

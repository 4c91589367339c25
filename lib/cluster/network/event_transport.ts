import type { GossipNode } from "../gossip/mod.ts";
import { shortId } from "../../net/identity/mod.ts";
import type { NetworkContext } from "./network_context.ts";

/** Gives `lib/events` access to the cluster's members and their agents. */
export class EventTransport {
  constructor(private readonly gossip: GossipNode, private readonly context: NetworkContext) {}

  get selfId(): string {
    return this.gossip.id;
  }

  /** True while a member known from the last run has neither reappeared in gossip nor been declared missing. */
  get isArriving(): boolean {
    const present = new Set(this.gossip.members().map(({ id }) => id));
    return this.context.known.missing(present, Infinity).length > this.context.remoteNodes.missing(present).length;
  }

  /**
   * Returns the ids of all members that were not removed, including failed and departed nodes, which may come back. Such
   * a node no longer counts once a live node has its name.
   */
  memberIds(): Set<string> {
    const members = this.gossip.members();
    const liveNames = new Set(members.filter(({ state }) => state === "alive").map(({ record }) => record.name));
    const current = members.filter(({ state, record }) =>
      state === "alive" || state === "suspect" || !liveNames.has(record.name)
    );
    const ids = [...current, ...this.context.known.everybody()].map(({ id }) => id);
    return new Set(ids.filter((id) => !this.context.revocations.has(id)));
  }

  /** Returns the other members that are alive or suspect. */
  liveMembers(): { id: string; startedAtMs: number }[] {
    return this.gossip.members().filter(({ isSelf, state }) => !isSelf && (state === "alive" || state === "suspect"))
      .map(({ id, record }) => ({ id, startedAtMs: record.startedAtMs }));
  }

  /** See `MemberDistances.of`. */
  rttOf(node: string): number | undefined {
    return this.gossip.rttOf(node);
  }

  failedNames(): string[] {
    return this.context.remoteNodes.members().filter(({ state }) => state === "failed").map(({ name }) => name);
  }

  nameOf(node: string): string {
    return this.context.remoteNodes.nameOf(node) ??
      this.context.known.everybody().find(({ id }) => id === node)?.name ?? shortId(node);
  }

  /** Sends an events query to a node's agent. */
  async ask(node: string, question: string, argument: Uint8Array): Promise<Uint8Array> {
    return await this.context.remoteNodes.agentOf(node).askEvents(question, argument);
  }

  async *openChannel(
    node: string,
    requests: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, void> {
    yield* this.context.remoteNodes.agentOf(node).eventLine(requests, signal);
  }
}

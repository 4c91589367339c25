import { routerOf } from "../connections/mod.ts";
import type { ClusterMember, GossipNode } from "../gossip/mod.ts";
import { readCertificate, verifyNode } from "../../net/identity/mod.ts";
import { succeeds } from "../../base/mod.ts";
import type { NetworkContext } from "./network_context.ts";

/** The facts about a cluster member that the service scheduler (the fleet) uses. */
export interface LinkedMember extends Pick<ClusterMember, "id" | "forMs" | "slowRttMs" | "isUnmeasured"> {
  readonly name: string;
  readonly isLive: boolean;
  readonly isSuspect?: boolean;
  /** When the member's agent joined the gossip, by that member's clock; 0 if gossip does not know the member. */
  readonly startedAtMs: number;
}

/** Gives the service scheduler (the fleet) access to the cluster's members, broadcasts and record exchanges. */
export class FleetTransport {
  constructor(private readonly gossip: GossipNode, private readonly context: NetworkContext) {}

  /** Returns all members, including this node and remembered nodes that have been missing since it started. */
  members(): LinkedMember[] {
    const known = this.gossip.members().map(({ id, state, forMs, slowRttMs, isUnmeasured, record }) => {
      const { name, startedAtMs } = record;
      const isSuspect = state === "suspect";
      const isLive = state === "alive" || isSuspect;
      return { id, name, isLive, isSuspect, forMs, startedAtMs, slowRttMs, isUnmeasured };
    });
    const missed = this.context.remoteNodes.missing(new Set(known.map(({ id }) => id)));
    return [
      ...known,
      ...missed.map(({ id, name, sinceMs }) => ({ id, name, isLive: false, forMs: sinceMs, startedAtMs: 0 })),
    ];
  }

  /** Whether only bundles reach a node. */
  hasBundles(node: string): boolean {
    return this.context.known.bundlePeers().some(({ id }) => id === node);
  }

  /** See `Membership.healthScore`. */
  get healthScore(): number {
    return this.gossip.healthScore;
  }

  /** See `routerOf`. */
  routerOf(node: string): string | undefined {
    const member = this.gossip.member(node);
    const reachable = this.gossip.members().flatMap(({ record }) => record.isBehindRouter ? [] : record.addresses[0]!);
    return member && routerOf(member, reachable);
  }

  /** See `Membership.suspect`. */
  suspect(node: string): void {
    this.gossip.suspect(node);
  }

  /** See `Membership.failSuspect`. */
  failSuspect(node: string): void {
    this.gossip.failSuspect(node);
  }

  certificateOf(node: string): Uint8Array | undefined {
    const own = this.context.identity;
    return node === own.nodeId ? own.certificate.der : this.gossip.member(node)?.record.certificate;
  }

  /**
   * Reports whether the cluster issued a node's certificate and has not removed the node. An expired certificate
   * passes.
   */
  vouchesFor(certificate: Uint8Array): boolean {
    return succeeds(() => {
      const { notBeforeMs, notAfterMs } = readCertificate(certificate);
      verifyNode(certificate, this.context.trust, Math.min(Math.max(Date.now(), notBeforeMs), notAfterMs), "a writer");
    });
  }

  /** Broadcasts a record to all members, replacing any queued broadcast with the same key. */
  broadcast(key: string, record: Uint8Array): void {
    this.gossip.tellRecord(key, record);
  }

  async exchange(node: string, request: Uint8Array): Promise<Uint8Array> {
    return await this.context.remoteNodes.agentOf(node).records(request);
  }
}

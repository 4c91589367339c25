import type { GossipNode } from "../gossip/mod.ts";
import { type NodeIdentity, readCertificate, type Trust, verifyNode } from "../../net/identity/mod.ts";
import type { RemoteNodes } from "../service_discovery/mod.ts";

/** A member, as the fleet needs it. */
export interface LinkedMember {
  readonly id: string;
  readonly name: string;
  readonly isLive: boolean;
  /** For how long it has been in its state. */
  readonly forMs: number;
  /** When its agent joined the gossip, by its own clock; 0 for one that gossip does not know. */
  readonly startedAtMs: number;
}

/** The network, as the fleet needs it. */
export class FleetTransport {
  constructor(
    private readonly gossip: GossipNode,
    private readonly remoteNodes: RemoteNodes,
    private readonly own: { identity(): NodeIdentity; trust(): Trust },
  ) {}

  /** With this node, and with those that were missed since it began. */
  members(): LinkedMember[] {
    const known = this.gossip.members().map(({ id, state, forMs, record: { name, startedAtMs } }) => (
      { id, name, isLive: state === "alive" || state === "suspect", forMs, startedAtMs }
    ));
    const missed = this.remoteNodes.missing(new Set(known.map(({ id }) => id)));
    return [
      ...known,
      ...missed.map(({ id, name, sinceMs }) => ({ id, name, isLive: false, forMs: sinceMs, startedAtMs: 0 })),
    ];
  }

  certificateOf(node: string): Uint8Array | undefined {
    const own = this.own.identity();
    return node === own.nodeId ? own.certificate.der : this.gossip.member(node)?.record.certificate;
  }

  /** Whether the cluster has issued a node's certificate and has not removed the node. The certificate may have ended. */
  vouchesFor(certificate: Uint8Array): boolean {
    try {
      const { notBeforeMs, notAfterMs } = readCertificate(certificate);
      verifyNode(certificate, this.own.trust(), Math.min(Math.max(Date.now(), notBeforeMs), notAfterMs), "a writer");
      return true;
    } catch {
      return false;
    }
  }

  /** Tells all members, in the place of a broadcast with the same key that still waits. */
  broadcast(key: string, record: Uint8Array): void {
    this.gossip.tellRecord(key, record);
  }

  async exchange(node: string, request: Uint8Array): Promise<Uint8Array> {
    return await this.remoteNodes.agentOf(node).records(request);
  }
}

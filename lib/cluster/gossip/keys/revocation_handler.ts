import { CellError } from "../../../base/mod.ts";
import type { NodeId, Revocation, RevocationSet } from "../../../net/identity/mod.ts";
import { encodePayload } from "../broadcast_payload.ts";
import type { KeyManager } from "./key_manager.ts";
import type { GossipEvents } from "../gossip_options.ts";

/**
 * The maximum number of newly learned revocations that this node rebroadcasts after one exchange. The others spread
 * through later exchanges.
 */
const REVOCATIONS_TOLD_MAX = 16;

/** The dependencies of `RevocationHandler`. */
export interface RevocationHandlerDependencies {
  /** Removes all state about `node`. */
  forget(node: NodeId): void;
  /** Broadcasts a payload to all members. */
  broadcast(key: string, payload: Uint8Array): void;
}

/** Applies signed revocations: forgets the revoked node, retires the keys that it knows, and tells the other nodes. */
export class RevocationHandler {
  constructor(
    private readonly set: RevocationSet,
    private readonly keyring: KeyManager,
    private readonly events: GossipEvents,
    private readonly deps: RevocationHandlerDependencies,
    wallMs: number,
  ) {
    // Mark the saved gossip keys that are known to nodes which were removed before this process started.
    for (const node of set.nodes()) keyring.ring.recallRemoval(set.get(node)!.revokedAtMs, wallMs);
  }

  /** Shuts a node out that was revoked here. Throws INVALID_ARGUMENT, RESOURCE_EXHAUSTED. */
  revoke(bytes: Uint8Array, wallMs: number): void {
    const revocation = this.set.read(bytes);
    if (revocation === undefined) {
      throw new CellError(
        "INVALID_ARGUMENT",
        "revoking a node: the revocation is not signed by this cluster's authority",
      );
    }
    this.set.add(bytes, wallMs);
    this.#shutOut([revocation], wallMs);
    this.keyring.rotate(wallMs);
  }

  /** Applies revocations from another node, ignoring any that no authority has signed. */
  take(bytes: Uint8Array, wallMs: number): void {
    const added = this.set.merge(bytes, wallMs);
    if (added.length > 0) this.#shutOut(added, wallMs);
  }

  #shutOut(revocations: readonly Revocation[], wallMs: number): void {
    this.events.onRevocations?.(this.set.encode());
    for (const { node, revokedAtMs } of revocations) {
      this.keyring.ring.retire(revokedAtMs, wallMs);
      this.deps.forget(node);
      this.events.onRevoked?.(node);
    }
    for (const { node } of revocations.slice(0, REVOCATIONS_TOLD_MAX)) {
      const bytes = this.set.bytesOf(node);
      if (bytes !== undefined) this.deps.broadcast(`revocation ${node}`, encodePayload("revocation", bytes));
    }
  }
}

/** The node agent's methods about the keys that admit and remove nodes: part of `AgentMethods`. */
import type { Member } from "./cluster_api.ts";

/** A key that may admit nodes, remove them and renew their certificates. */
export interface KeyHolder {
  /** The name of its node, or "recovery-" and the first 8 digits of `key`. */
  name: string;
  /** The key's id, 32 hexadecimal digits. The founder's is the cluster's id. */
  key: string;
  /** Null for a recovery key. */
  nodeId: string | null;
  /** The name of the holder that promoted it, which may be none any more; null for the founder. */
  promotedBy: string | null;
  /** Names of the holders that have voted to demote it within the last day. */
  votes: string[];
}

/** The outcome of a promotion. */
export interface Promotion {
  holder: KeyHolder;
  /** False if it was a holder before. */
  isNew: boolean;
}

/** The outcome of a demotion. */
export interface Demoted {
  holder: KeyHolder;
  /** Names of the holders that it has promoted. They stay. */
  promoted: string[];
}

/**
 * A node that is no holder passes these calls on to a holder whose `managers` allow it. `recoveryKey` is the seed of a recovery
 * key, 32 bytes: it signs on this node, and is not stored.
 */
export interface AuthorityApi {
  /** The holders as this node knows them, each behind the one that promoted it. */
  holders(): Promise<KeyHolder[]>; // @remote @idempotent
  /**
   * Gives a node a key of its own, by name or id. Throws FAILED_PRECONDITION with `data.waitsFor`, a list of reasons, while
   * agents or workers do not understand several roots.
   */
  promote(node: string, recoveryKey?: Uint8Array): Promise<Promotion>; // @remote @idempotent
  /** Makes a key that no node has a holder, by its raw Ed25519 public key. Throws as `promote` does. */
  addRecoveryKey(publicKey: Uint8Array, recoveryKey?: Uint8Array): Promise<Promotion>; // @remote
  /**
   * Takes a holder's key back, by name or id. A holder that may not do so alone casts its vote. Throws FAILED_PRECONDITION
   * while votes are missing.
   */
  demote(holder: string, recoveryKey?: Uint8Array): Promise<Demoted>; // @remote
  /** `removeMember`, signed with a recovery key too. */
  removeWithKey(node: string, recoveryKey: Uint8Array): Promise<Member>; // @local @idempotent
}

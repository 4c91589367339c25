/** The node agent's methods about the keys that admit and remove nodes: part of `AgentMethods`. */
import type { Member } from "./cluster_api.ts";

/** A key that may admit nodes, remove them and renew their certificates. */
export interface KeyHolder {
  /** The name of its node, or "recovery-" and the first 8 digits of `key`. */
  name: string;
  /** The key's id, 32 hexadecimal digits. The founder's is the cluster's id. */
  key: string;
  /** The id of the node that has the key; null for a recovery key. */
  nodeId: string | null;
  /** The name of the holder that promoted this one, which may since have been demoted; null for the founder. */
  promotedBy: string | null;
  /** Names of the holders that have voted to demote it within the last day. */
  votes: string[];
}

/** The outcome of a promotion. */
export interface Promotion {
  holder: KeyHolder;
  /** False if the node already was a key holder. */
  isNew: boolean;
}

/** The outcome of a demotion. */
export interface Demoted {
  holder: KeyHolder;
  /** The names of the holders that the demoted holder had promoted. They remain holders. */
  promoted: string[];
}

/**
 * The agent's methods for authority keys. A node without such a key forwards these calls to a holder whose `managers`
 * allow it. `recoveryKey` is the 32-byte seed of a recovery key; it signs on this node and is not stored.
 */
export interface AuthorityApi {
  /** Lists the key holders that this node knows, each after the one that promoted it. */
  holders(): Promise<KeyHolder[]>; // @remote @idempotent
  /**
   * Gives a node, named by name or id, its own authority key. Throws FAILED_PRECONDITION with `data.waitsFor`, a list
   * of reasons, while agents or workers are too old for several roots.
   */
  promote(node: string, recoveryKey?: Uint8Array): Promise<Promotion>; // @remote @idempotent
  /** Adds a recovery key, which no node stores, by its raw Ed25519 public key. Throws like `promote`. */
  addRecoveryKey(publicKey: Uint8Array, recoveryKey?: Uint8Array): Promise<Promotion>; // @remote
  /**
   * Demotes a holder, by name or id. A holder that may not do so alone casts a vote. Throws FAILED_PRECONDITION while
   * votes are missing.
   */
  demote(holder: string, recoveryKey?: Uint8Array): Promise<Demoted>; // @remote
  /** `removeMember`, signed with a recovery key too. */
  removeWithKey(node: string, recoveryKey: Uint8Array): Promise<Member>; // @local @idempotent
}

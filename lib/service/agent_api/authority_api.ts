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
  /**
   * The name of the authority that promoted this one, and may since have been demoted; null for the cluster's founder.
   */
  promotedBy: string | null;
  /** The names of the authorities that have voted within the last day to demote this one. */
  votes: string[];
}

/** The result of adding an authority: a key that may admit and remove nodes. */
export interface Promotion {
  holder: KeyHolder;
  /** False if the node already was a key holder. */
  isNew: boolean;
}

/** The result of withdrawing a key's right to admit and remove nodes. */
export interface Demoted {
  holder: KeyHolder;
  /** The names of the authorities that the demoted one had promoted. They remain authorities. */
  promoted: string[];
}

/**
 * The agent's methods for authority keys, which admit and remove nodes. A node without such a key forwards these calls
 * to an authority whose `managers` setting allows it. `recoveryKey` is the 32-byte seed of a recovery key; it signs on
 * this node and is not stored.
 */
export interface AuthorityApi {
  /** Lists the key holders that this node knows, each after the one that promoted it. */
  holders(): Promise<KeyHolder[]>; // @remote @idempotent
  /**
   * Gives a node, named by name or id, its own key for admitting nodes. Throws FAILED_PRECONDITION with
   * `data.waitsFor`, a list of reasons, while the promotion has to wait.
   */
  promote(node: string, recoveryKey?: Uint8Array): Promise<Promotion>; // @remote @idempotent
  /** Adds a recovery key, which no node stores, by its raw Ed25519 public key. Throws like `promote`. */
  addRecoveryKey(publicKey: Uint8Array, recoveryKey?: Uint8Array): Promise<Promotion>; // @remote
  /**
   * Withdraws an authority's right to admit nodes, by name or id. An authority that may not do so alone casts a vote.
   * Throws FAILED_PRECONDITION while votes are missing.
   */
  demote(holder: string, recoveryKey?: Uint8Array): Promise<Demoted>; // @remote
  /** `removeMember`, signed with a recovery key too. */
  removeWithKey(node: string, recoveryKey: Uint8Array): Promise<Member>; // @local @idempotent
}

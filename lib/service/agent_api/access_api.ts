/** The agent's methods for `cell access`: part of `AgentMethods`. */

/** The level of a person's rights. Each level includes the one before it. */
export type Level = "view" | "deploy" | "admin";

/** The rights of one person, who has one ssh key. */
export interface Grant {
  name: string;
  /** The key's fingerprint as `ssh-keygen -l` prints it: "SHA256:...". */
  key: string;
  level: Level;
  /** The applications or services for which the level holds. Empty for an admin. */
  apps: string[];
  /** The stages for which it holds, where `*` stands for any text. Empty for production and all stages. */
  stages: string[];
  /** Set if those stages may get the data of production. */
  dataFrom?: "production";
  /** When the grant ends; null for never. */
  until: Date | null;
}

/** A grant as `cell access` lists it. */
export interface ListedGrant extends Grant {
  /** The last login on any node, to within ten minutes; null for none. */
  lastSeen: Date | null;
}

/** A grant, with the services that it covers at the moment. */
export interface Admission {
  grant: Grant;
  services: string[];
}

/** The methods of the service `nucleus` that are about people. A `key` is a fingerprint, as in `Grant`. */
export interface AccessApi {
  /** The grants by name, including expired ones. */
  grants(): Promise<ListedGrant[]>; // @remote @idempotent
  /**
   * Replaces the grant of this name on all nodes. Returns the earlier one, with the services whose secrets its key could
   * read and no longer can. Throws ALREADY_EXISTS if another person has the key.
   */
  addGrant(grant: Grant): Promise<Admission | null>; // @remote
  /** Ends a person's grant on all nodes, and returns it. Throws NOT_FOUND. */
  removeGrant(name: string): Promise<Admission>; // @remote
  /** The grant that holds for a key; null for none. For a login, the node first asks other nodes for their records. */
  admitKey(key: string, isLogin: boolean): Promise<Admission | null>; // @local @idempotent
  /** Serves these methods over `bytes`, as far as the key's grant allows each call, and in the name of its owner. */
  actAs(key: string, bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void>; // @remote
  /**
   * Throws PERMISSION_DENIED, and records that, unless the key may do something that is no method of the agent. An
   * admin's action of the kind "other" is recorded too.
   */
  assertAllowed(key: string, action: SessionAction): Promise<void>; // @local @idempotent
}

/** Something that an ssh session does for its client. */
export type SessionAction =
  | { kind: "describe"; service: string }
  | { kind: "call"; service: string; method: string }
  | { kind: "found-store" }
  | { kind: "other"; what: string };

/** The agent's methods for secrets: part of `AgentMethods`. No method gives a value back. */
import type { KeepAnswer } from "./fleet_api.ts";

/** A secret without its value. */
export interface SecretStatus {
  name: string;
  setAt: Date;
  /** The name of the node at which it was set. */
  setBy: string;
  /** The names of the members that can read it. */
  readers: string[];
  /** The names of former members that could decrypt this value, and so may still know it. */
  exposedTo: string[];
  /** Set if the release names it in `[cell] secrets`, in a template or as its `password`. */
  isRequired?: boolean;
}

/** A change of one secret. */
export interface SecretSetting {
  name: string;
  /** The new value; null removes the secret. */
  value: string | null;
}

/** The methods of the service `nucleus` that are about secrets. */
export interface SecretsApi {
  /**
   * Encrypts secrets for the nodes that may run `service`, and creates one release with them. Returns null if the
   * service has no release yet: the secrets then wait a week for a deploy from this node. Throws INVALID_ARGUMENT, and
   * NOT_FOUND for the removal of an unknown secret. Throws FAILED_PRECONDITION for a password that a database would refuse.
   */
  setSecrets(service: string, secrets: SecretSetting[]): Promise<KeepAnswer | null>; // @remote
  /** The secrets of a service's current release, or those that wait for its first one. Sorted by name. */
  secrets(service: string): Promise<SecretStatus[]>; // @remote @idempotent
  /**
   * Deletes the secrets that were set on this node for a stage's services before their first deploy. Returns their
   * number.
   */
  dropStageSecrets(stage: string): Promise<number>; // @remote @idempotent
}

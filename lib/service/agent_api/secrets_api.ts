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
  /** The names of nodes that could read this value and are no members any more. */
  exposedTo: string[];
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
   * Seals a secret for the nodes that may run a kept service, and records a release with it; `value` null removes it. Null for
   * a service without a release: the secret then waits a week for a deploy from this node. Throws INVALID_ARGUMENT, and
   * NOT_FOUND for the removal of an unknown secret.
   */
  setSecret(service: string, name: string, value: string | null): Promise<KeepAnswer | null>; // @local
  /**
   * Like `setSecret`, for several secrets in one release, and also for a service that is deployed on this node alone.
   * `follow` reports the release's progress.
   */
  setSecrets(service: string, secrets: SecretSetting[]): Promise<KeepAnswer | null>; // @remote
  /** The secrets of a service's current release, or those that wait for its first one. Sorted by name. */
  secrets(service: string): Promise<SecretStatus[]>; // @remote @idempotent
  /** Drops the secrets that wait on this node for services of a stage; returns their number. */
  dropStageSecrets(stage: string): Promise<number>; // @remote @idempotent
}

/** The agent's methods for `[app] generated_secrets`: part of `AgentMethods`. No value leaves the agent. */
import type { KeepAnswer } from "./fleet_api.ts";

/** A service that may have generated secrets, or a backup with them. */
export interface SecretHolder {
  service: string;
  /** The generated secrets that the service lists. */
  names: string[];
  /** The variables of its next release. A variable counts as a secret of the same name. */
  env: Record<string, string>;
  /** The place of its backup, if the agent is to read it. */
  backup: string | null;
}

/** A service that is to get the secrets in `lacks`. */
export interface SecretReceiver extends SecretHolder {
  lacks: string[];
}

/** A generated secret that some services have. */
export interface HeldSecret {
  name: string;
  services: string[];
  /** An `unreadable` value is not sealed for this node. */
  value: "same" | "different" | "empty" | "unreadable";
}

/** A service's backup as this node sees it. */
export interface SecretsBackup {
  service: string;
  /** `missing` means that this node has no such folder. */
  state: "missing" | "empty" | "read" | "unreadable";
  /** The generated secrets in a backup that was read. */
  names: string[];
  /** Why it is `missing` or `unreadable`; otherwise empty. */
  problem: string;
}

/** The places that have generated secrets. */
export interface FoundSecrets {
  held: HeldSecret[];
  backups: SecretsBackup[];
}

/** The methods of the service `nucleus` that are about generated secrets. */
export interface GeneratedSecretsApi {
  /** Looks for generated secrets in services and their backups. */
  findSecrets(holders: SecretHolder[]): Promise<FoundSecrets>; // @remote @idempotent
  /**
   * Gives each service the secrets that it still lacks, as `setSecrets` does, and returns the new releases. A value
   * comes from another service, else from a backup, else from chance if its name is in `made`, else from the retained
   * secrets of `app`. Throws ABORTED if there is no such value. The caller holds the application's lock.
   */
  provideSecrets(app: string, made: string[], receivers: SecretReceiver[]): Promise<KeepAnswer[]>; // @remote
  /** Names the generated secrets of `service` that its application would lose if it and `others` were removed. */
  secretsLostWith(service: string, others: string[]): Promise<string[]>; // @remote @idempotent
  /** Stores a service's generated secrets on this node, beyond its removal. Names those that this node could read. */
  retainSecrets(service: string): Promise<string[]>; // @remote @idempotent
  /** Names the secrets that this node has retained for an application, such as `shop` or `shop/qa`. */
  retainedSecrets(app: string): Promise<string[]>; // @remote @idempotent
  /** Deletes the secrets that this node has retained for a stage of one application, or of all. */
  dropRetainedSecrets(stage: string, app: string | null): Promise<void>; // @remote @idempotent
}

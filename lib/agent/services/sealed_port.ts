import type { ReleaseCode } from "../../state/mod.ts";

/** Secrets by name. One without a value is removed. */
export type SecretValues = readonly { readonly name: string; readonly value: string | undefined }[];

/**
 * Manages the encrypted (sealed) settings of a node's own services: their secrets, and the variables of a service
 * that the cluster once managed. Settings are identified by their hash, as in `ReleaseMarks.sealed`; undefined means
 * none.
 */
export interface SealedPort {
  /** Returns the hash of the secrets that were set before the service's first deploy, if any. */
  waiting(service: string): Promise<string | undefined>;
  /** Clears the waiting secrets after a first release has received them. */
  endWaiting(service: string): void;
  /**
   * Combines the secrets of `sealed` with the variables of `variablesOf`, and returns the result's hash. Throws
   * UNAVAILABLE if their files are lost.
   */
  withVariables(
    service: string,
    sealed: string | undefined,
    variablesOf: string | undefined,
  ): Promise<string | undefined>;
  /**
   * Returns `sealed` with `secrets` applied. Throws INVALID_ARGUMENT, or NOT_FOUND for the removal of an unknown
   * secret.
   */
  withSecrets(service: string, sealed: string | undefined, secrets: SecretValues): Promise<string | undefined>;
  /** The plain and the sealed variables of a release, without its secrets. */
  variablesOf(service: string, release: Pick<ReleaseCode, "env" | "marks">): Promise<ReleaseCode["env"]>;
  /** Whether this node has the files of `sealed`. Otherwise reading them asks other nodes. */
  has(sealed: string): boolean;
  /** The names of the secrets in `sealed`; none if its files are lost. */
  secretNames(service: string, sealed: string | undefined): Promise<string[]>;
  /** Removes old files that no release needs. */
  prune(): void;
}

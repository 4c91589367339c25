/** The node agent's methods about services of the registry: part of `AgentMethods`. */
import type { DeployAnswer } from "./supervision_api.ts";

/** Where an installed release came from. */
export interface Origin {
  /** The author's key: "ed25519:" and 64 hexadecimal digits. */
  authority: string;
  /** The author's name for the service. */
  service: string;
  /** The author's number of the release. */
  release: number;
  /** Maps each service name that the code imports to that service's name on this node. */
  aliases: { [imported: string]: string };
  /** The hosts that the operator has given a service with `[cell.http]`. */
  hosts?: string[];
  /** The ports of its `[cell.ports]` that the operator has opened. */
  ports?: number[];
  /** Set if the release runs as a stranger's code, within limits that it shares with the others of its `pool`. */
  lent?: { pool: string; memoryBytes: number; cpuShare: number; diskBytes: number };
}

/** One release to install. */
export interface InstallRequest {
  /** The service's name on this node. */
  name: string;
  /** SHA-256 of a package in `packages/` of the home. */
  package: string;
  origin: Origin;
  /** Whether releases with a different schema fingerprint keep running beside the new one. */
  parallel: boolean;
  /** See `DeployRequest.env`. */
  env?: { [name: string]: string };
  /** See `DeployRequest.unsetEnv`. */
  unsetEnv?: string[];
}

/** One release of a deployed service. */
export interface NamedRelease {
  name: string;
  package: string;
  species: string;
  /** Null for a release that was deployed from files. */
  origin: Origin | null;
}

/**
 * The agent's methods for installed services. The caller verifies signatures; the agent checks names, and marks each
 * release for the sandbox.
 */
export interface RegistryApi {
  /**
   * Deploys releases without starting them: a service sleeps until it is called, and one that runs is swapped. Throws
   * ALREADY_EXISTS before any change if a name or its data belongs to another author.
   */
  install(requests: InstallRequest[]): Promise<DeployAnswer[]>; // @remote
  /** Every release on this node that is not lent, with its origin. */
  origins(): Promise<NamedRelease[]>; // @remote @idempotent
  /**
   * Fetches a registry item, such as "packages/HASH", from another node of the cluster. Throws NOT_FOUND if that node
   * lacks it.
   */
  borrow(node: string, item: string): AsyncGenerator<Uint8Array, void, void>; // @local
}

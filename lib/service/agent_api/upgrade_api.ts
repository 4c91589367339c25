/** The agent's methods for `cell upgrade`: part of `AgentMethods`. */
import type { Progress } from "./supervision_api.ts";

/** A node's binary, and its last upgrade. */
export interface UpgradeStatus {
  /** The node's platform, such as "linux-arm64-glibc". */
  platform: string;
  /** The SHA-256 of the binary that the agent runs. */
  sha256: string;
  /** Whether the agent's user may replace the binary. */
  isReplaceable: boolean;
  isUpgrading: boolean;
  /** If the last upgrade has failed: the hash of the binary that it tried, and the reason. Otherwise null. */
  failure: { sha256: string; reason: string } | null;
  /** The file that an upgrade replaces. Symbolic links are resolved. */
  path?: string;
  /** The services that were failing before the last upgrade, which did not wait for them. */
  failingBefore?: string[];
  /** The other nodes that may come back. Unlike `members`, it includes nodes that were shut down cleanly. */
  rememberedNodes?: { id: string; name: string }[];
}

/** The binary that a node shall run. */
export interface UpgradeRequest {
  sha256: string;
  allowsDowngrade: boolean;
  /** The binary's size, so that a node without enough disk space can refuse before the transfer. */
  sizeBytes?: number;
}

/** The agent's methods for `cell upgrade`. From other nodes, only this node's managers may call them. */
export interface UpgradeApi {
  upgradeStatus(): Promise<UpgradeStatus>; // @remote @idempotent
  /**
   * Receives a binary, each piece compressed with zstd, and starts an upgrade that goes on without the caller. Yields the
   * bytes received so far. Throws ALREADY_EXISTS during another upgrade.
   */
  beginUpgrade(request: UpgradeRequest, pieces: AsyncIterable<Uint8Array>): AsyncGenerator<number, void, void>; // @remote
  /** Restarts a service on this node alone, if it runs another binary than the agent. Throws as `follow` does. */
  renewWorkers(service: string): AsyncGenerator<Progress, void, void>; // @local
}

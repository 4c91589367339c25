import type { RolesOptions } from "../services/mod.ts";

/** The options that the agent gets from its process. */
export interface AgentOptions extends RolesOptions {
  /** The version of this binary, for `status`. */
  readonly version: string;
  /** Writes a line of the agent's own log: to stderr in the foreground, to `logs/nucleus.log` when detached. */
  readonly log: (line: string) => void;
  /** Runs a worker; SERVICE, NUMBER, RELEASE and the package's SHA-256 are appended. */
  readonly workerCommand: readonly string[];
  /** The command that runs `runLauncher`. Without it, workers run without a sandbox. */
  readonly confineCommand?: readonly string[];
  /** Runs a bridge to other nodes (`lib/agent/socket_bridge`); its arguments are appended. */
  readonly bridgeCommand: readonly string[];
  /** Runs the port of a host of the open network (`lib/open/host`). */
  readonly hostCommand?: readonly string[];
  /** The command that downloads and unpacks images. Without it, the agent does that itself. */
  readonly imageCommand?: readonly string[];
  /** The command that uploads a state of the cluster's backup. */
  readonly backupCommand?: readonly string[];
  /** The command that removes an expired stage; APP/STAGE is appended. */
  readonly expireCommand?: readonly string[];
  /** The command that signs a registry author's weekly `alive` record. */
  readonly aliveCommand?: readonly string[];
  /** Whether no parent waits for this process. @default false */
  readonly isDetached?: boolean;
  /** The command line of this process. An upgrade executes it again. */
  readonly command: readonly string[];
  /** The command that prints the version of the binary at `command`. An upgrade runs it first, as a check. */
  readonly versionCommand: readonly string[];
}

import type { RolesOptions } from "../services/mod.ts";

/** What the agent's process gives the agent. */
export interface AgentOptions extends RolesOptions {
  /** Of this binary, for `status`. */
  readonly version: string;
  /** Takes the agent's own lines: stderr in the foreground, `logs/nucleus.log` when detached. */
  readonly log: (line: string) => void;
  /** Runs a worker; SERVICE, NUMBER, RELEASE and the package's SHA-256 are appended. */
  readonly workerCommand: readonly string[];
  /** Runs `launchConfined`. A program that has no such command runs its workers bare. */
  readonly confineCommand?: readonly string[];
  /** Runs a bridge to other nodes (`lib/agent/socket_bridge`); its arguments are appended. */
  readonly bridgeCommand: readonly string[];
  /** Signs the weekly line of an author of the registry. */
  readonly aliveCommand?: readonly string[];
  /** What this process was started as: it is executed again when the binary was replaced. */
  readonly command: readonly string[];
  /** Prints the version of the binary at `command` and ends: asked before that is executed. */
  readonly versionCommand: readonly string[];
}

import type { RpcClient } from "../../lib/rpc/mod.ts";

/** The connection of a command that runs on this machine under `--remote`. */
export interface RemoteSession {
  /** A client of `SESSION_SCHEMA`. */
  readonly client: RpcClient;
  /** The user's own home. CELL_HOME names a temporary one during the command. */
  readonly ownHome: string;
  /**
   * The value of `--remote` to put into suggested commands. Undefined if they reach the same host without that option.
   */
  readonly hostOption: string | undefined;
  /** The user's CELL_REMOTE, which is no longer in the environment of this process. */
  readonly hostVariable: string | undefined;
  /** Whether the server has left one of its own commands to this machine, because the key's rights are limited. */
  readonly isLimited: boolean;
  /** Runs the whole command on the server instead of this machine, and sets this process's exit code. */
  runOnServer(): Promise<void>;
}

let current: RemoteSession | undefined;

/** Sets the result of `remoteSession`. */
export function setRemoteSession(session: RemoteSession): void {
  current = session;
}

/** The session of this command; undefined without `--remote`. */
export function remoteSession(): RemoteSession | undefined {
  return current;
}

import type { SessionAction } from "../../lib/service/agent_api/mod.ts";
import type { RunRequest } from "../remote/protocol.ts";

/** The permissions of a limited key in its session, apart from calling the agent. */
export interface SessionLimit {
  /** Whether the client should run this command itself. That allows nothing: each of its calls is decided. */
  leavesToClient(command: string): boolean;
  /** Throws PERMISSION_DENIED. */
  assertAllowed(action: SessionAction): void | Promise<void>;
  /** Throws PERMISSION_DENIED unless the server may run the command, with all rights of the agent's user. */
  assertCommand(request: Pick<RunRequest, "words">): void | Promise<void>;
}

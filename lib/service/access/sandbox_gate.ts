import { type CellError, notStartedError } from "../../base/mod.ts";
import type { Peer } from "../../net/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import { isSandboxed, originOf } from "./local_caller_identity.ts";

/** Throws PERMISSION_DENIED if the running call comes from the sandbox of another service than `service`. */
export function assertOwnSandbox(attempted: string, service: string | undefined): void {
  const call = currentCall();
  if (call === undefined || !isSandboxed(call.peer) || call.caller.service === service) return;
  throw sandboxRefusal(attempted, call.peer);
}

/** The error for a sandboxed caller that has `attempted` something outside of its own work. */
function sandboxRefusal(attempted: string, peer: Peer): CellError {
  const service = peer.kind === "process" ? originOf(peer)?.service() : undefined;
  return notStartedError(
    "PERMISSION_DENIED",
    `${attempted}: ${service ?? "the caller"} runs in a sandbox, which may not. If it is meant to manage this node, ` +
      `write sandbox = "off" below [cell.capsid] in its cell.toml, and deploy it again. See cell help guide sandbox.`,
  );
}

/** For `ServerOptions.restrict`: sandboxed callers of `service` may call only the `allowed` methods. */
export function sandboxGate(
  service: string,
  allowed: ReadonlySet<string>,
): (peer: Peer, method: string) => CellError | undefined {
  return (peer, method) =>
    allowed.has(method) || !isSandboxed(peer) ? undefined : sandboxRefusal(`calling ${service}.${method}`, peer);
}

import { CellError, SECOND, toCellError } from "../../base/mod.ts";
import { isServiceName } from "../../host/home/mod.ts";
import { isUntrusted, storedPlansOf } from "../../host/sandbox/mod.ts";
import type { Peer } from "../../net/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import { connectToAgent } from "../../service/agent_client/mod.ts";
import { isSandboxed } from "../../service/mod.ts";

const ASK_MS_MAX = 5 * SECOND;

/** The connections of callers that were found to be trusted. A process never changes its sandbox. */
const trusted = new WeakSet<Peer>();

/**
 * Whether the calling service is untrusted: installed from a third party, or sandboxed to its own files. For a caller
 * on another node, this asks that node's agent, and throws UNAVAILABLE without an answer.
 */
export async function isUntrustedCaller(service: string, peer: Peer): Promise<boolean> {
  if (trusted.has(peer)) return false;
  // Treat a caller without a valid service name as untrusted. It may be a sandboxed process that could not be traced to
  // any service.
  if (peer.kind === "anonymous" || !isServiceName(service)) return true;
  if (peer.kind === "process" ? isUntrustedHere(service, peer) : await askNode(service, peer.node)) return true;
  trusted.add(peer);
  return false;
}

/** Reads the sandbox records, which exist even while no agent runs. A daemon that outlives its instance has no record. */
function isUntrustedHere(service: string, peer: Peer): boolean {
  const plans = storedPlansOf(service);
  return plans.length === 0 ? isSandboxed(peer) : plans.some(isUntrusted);
}

async function askNode(service: string, node: string): Promise<boolean> {
  try {
    return await outsideCalls(async () => {
      await using agent = await connectToAgent({ timeoutMs: ASK_MS_MAX });
      return await agent.isUntrusted(service, node);
    });
  } catch (error) {
    const why = toCellError(error).message;
    throw new CellError("UNAVAILABLE", `asking the agent of ${service} for its sandbox: ${why}; nothing was done`);
  }
}

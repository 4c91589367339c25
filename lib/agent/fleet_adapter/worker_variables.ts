import { FENCE_VARIABLE, LEASED_VARIABLE, SEALED_VARIABLE } from "../../service/agent_api/mod.ts";
import { CellError } from "../../base/mod.ts";
import type { Variables } from "../../cluster/fleet/artifacts/mod.ts";

/** The sources of the variables that `state.db` does not have. */
export interface KeptSources {
  open(service: string, settings: string): Variables;
  fenceOf(service: string): number | undefined;
}

/**
 * The variables of a worker that starts now, from those that are stored with its release. Throws FAILED_PRECONDITION when its
 * settings do not open, or it needs a lease that this node does not have.
 */
export function keptWorkerVariables(service: string, stored: Variables, sources: KeptSources): Variables {
  const { [SEALED_VARIABLE]: settings, [LEASED_VARIABLE]: leased, ...env } = stored;
  const opened = settings === undefined ? env : { ...env, ...sources.open(service, settings) };
  if (leased === undefined) return opened;
  const fence = sources.fenceOf(service);
  if (fence === undefined) {
    throw new CellError("FAILED_PRECONDITION", "it is kept as exactly-one, and this node has no lease");
  }
  return { ...opened, [FENCE_VARIABLE]: String(fence) };
}

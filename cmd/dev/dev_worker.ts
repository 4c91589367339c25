import type { Package } from "../../lib/package/mod.ts";
import { FENCE_VARIABLE } from "../../lib/service/agent_api/mod.ts";

/** The JSON in `DEV_VARIABLE`. */
export interface DevSettings {
  /** The service to debug. `entry` is the absolute path of its source. */
  readonly inspected?: { readonly service: string; readonly entry: string };
}

/** Prepares a worker of `cell dev` for its service's code, and returns the file to run. */
export async function prepareDevWorker({ manifest, entry }: Package, { inspected }: DevSettings): Promise<string> {
  // A single machine needs no lease, but the service's code may still use a fencing token.
  if (manifest.swap === "after") process.env[FENCE_VARIABLE] ??= String(Date.now());
  if (inspected?.service !== manifest.service) return entry;
  (await import("../run/open_inspector.ts")).openInspector();
  // An editor sets its breakpoints in the source, and not in the package's copy.
  return inspected.entry;
}

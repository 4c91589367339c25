import { conditionFor, unmetCondition } from "../../base/mod.ts";
import type { Fleet } from "../../fleet/mod.ts";

/** Whether a node is known to run a version that has deputies, and changes of the key. */
export function isRecent(fleet: Fleet, node: string): boolean {
  return unmetCondition([conditionFor("0.5.0")], fleet.view?.node(node)?.labels ?? {}) === undefined;
}

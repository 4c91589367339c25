import { orElse } from "../../base/mod.ts";
import type { Claim } from "../../host/home/mod.ts";
import { storedSandboxes } from "../../host/sandbox/mod.ts";

/**
 * Whether `cell exec` runs in an instance, or beside all instances of its service. It reads the agent's records instead
 * of asking, because an upgrade may load the machine so much that the answer would come too late.
 */
export function isSparedByTask({ name, instance }: Pick<Claim, "name" | "instance">): boolean {
  return orElse(storedSandboxes, []).some(({ spares }) => spares === name || spares === instance);
}

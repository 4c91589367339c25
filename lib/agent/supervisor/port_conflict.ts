import { formatInstanceId } from "../../host/home/mod.ts";
import { packageManifest } from "../../package/mod.ts";
import { OPENING_MS } from "../../service/mod.ts";
import type { StoredService } from "../../state/mod.ts";
import { mentionsPort } from "../../host/sys/mod.ts";
import type { SwapMode } from "../../service/scaling_rules/mod.ts";
import type { ExitStatus, InstanceId, InstanceView, ResourceConflict } from "../core/mod.ts";
import { ADDRESS_IN_USE, NAMES_PORT } from "./instance_failure_error.ts";
import { causesIn, LINES_SEARCHED_MAX, readCrashLog } from "../crash_log/mod.ts";
import { type HeldPort, heldPorts } from "../process/mod.ts";

/**
 * Returns the port conflict with another instance of the service that made a process exit, such as "hello@1 has port
 * 8080, ...". Undefined if its log and the system's port tables show none. `upMs` is how long it was up; null if it
 * never was.
 */
export function portConflictOf(
  id: InstanceId,
  { code, signal }: ExitStatus,
  upMs: number | null,
  instances: readonly InstanceView[],
): ResourceConflict | undefined {
  const hasFailed = code !== null && code !== 0 && signal === null;
  if (!hasFailed || (upMs !== null && upMs > OPENING_MS)) return undefined;
  const instance = formatInstanceId(id);
  const complaints = causesIn(instance, readCrashLog(instance, LINES_SEARCHED_MAX)).filter((text) =>
    ADDRESS_IN_USE.test(text)
  );
  if (complaints.length === 0) return undefined;
  return conflictIn(
    complaints,
    heldPorts(instances.filter((other) => other.id.service === id.service && other.id.number !== id.number)),
  );
}

/**
 * Whether a service swaps stop-first because of a port: its instances hold one, and its cell.toml does not set the
 * mode.
 */
export async function endsForPort(
  { name, releases }: StoredService,
  swap: SwapMode,
  instances: readonly InstanceView[],
): Promise<boolean> {
  const newest = releases.at(-1);
  // An exactly-one service stops first whatever its ports are.
  if (swap !== "after" || newest === undefined || newest.marks.isLeased) return false;
  if (heldPorts(instances.filter(({ id }) => id.service === name)).length === 0) return false;
  return packageManifest(newest.package).swap === undefined;
}

/**
 * Matches "address in use" messages against the ports that other instances hold. Only both together prove a conflict.
 * The runtime's message omits the number of a UDP port, and that of the C library omits every number.
 */
export function conflictIn(complaints: readonly string[], held: readonly HeldPort[]): ResourceConflict | undefined {
  const found =
    held.find(({ port, isUdp }) =>
      complaints.some((text) => mentionsPort(text, port) || (isUdp && /bind EADDRINUSE [^:]+$/.test(text)))
    ) ?? (complaints.some((text) => NAMES_PORT.test(text)) ? undefined : held.find(({ isOfProgram }) => isOfProgram));
  if (found === undefined) return undefined;
  const advice = found.isOfProgram
    ? "which two programs cannot share"
    : "which two processes can share only with reusePort: true (Bun.serve)";
  return { owner: found.id.number, reason: `${formatInstanceId(found.id)} has port ${found.port}, ${advice}` };
}

import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { MIB, orElse } from "../base/mod.ts";
import { limitedPid } from "./agent_pid.ts";
import { type CheckResult, ok, warn } from "./check.ts";
import { headroomIn, type Memory } from "../host/sys/mod.ts";

/** The minimum free memory: enough for a service and the type checker together. */
const FREE_BYTES_MIN = 128 * MIB;
/** The recommended minimum limit on open file descriptors: enough for a server's connections and some files. */
const FILE_DESCRIPTORS_MIN = 1280;

/** How many cores there are; one is enough. */
export function checkCores(): CheckResult {
  const cores = availableParallelism();
  return ok(cores === 1 ? "1 core: calls never spin" : `${cores} cores`);
}

/** Whether a service and the type checker fit into the memory that a process can have on a machine with `machineBytes`. */
export function examineMemory(memory: Memory, machineBytes: number): CheckResult {
  const { bytes, availableBytes, isLimited } = memory;
  const mebibytes = (bytes: number): string => `${Math.floor(bytes / MIB)} MiB`;
  const found = `${mebibytes(availableBytes)} available of ${mebibytes(bytes)}`;
  const shown = isLimited
    ? `${found}, the limit of its control group (the machine has ${mebibytes(machineBytes)})`
    : found;
  if (headroomIn(memory) >= FREE_BYTES_MIN) return ok(shown);
  return warn(
    shown,
    isLimited ? "raise the container's or the unit's limit, or stop something" : "stop something, or add swap",
  );
}

/** Checks that the limit on open files allows a server's maximum number of connections. */
export function checkFileDescriptors(): CheckResult {
  const unknown = ok("the kernel does not tell; `ulimit -n` does");
  return orElse(() => examineFileDescriptors(readFileSync(`/proc/${limitedPid()}/limits`, "utf8")), unknown);
}

/** The finding for a process with these /proc/PID/limits. */
export function examineFileDescriptors(limits: string): CheckResult {
  const [, soft = "", hard = ""] = /^Max open files\s+(\S+)\s+(\S+)/m.exec(limits) ?? [];
  const found = `${soft} (hard limit ${hard})`;
  if (soft === "unlimited" || Number(soft) >= FILE_DESCRIPTORS_MIN) return ok(found);
  return warn(
    found,
    `\`ulimit -n ${FILE_DESCRIPTORS_MIN}\` before \`cell up\` or \`cell run\`, or a service refuses callers early`,
  );
}

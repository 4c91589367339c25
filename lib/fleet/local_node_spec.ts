import { readdirSync } from "node:fs";
import {
  hostPathIn,
  IMAGE_SUPPORT,
  type Labels,
  machineLabels,
  OPEN_FILES_SUPPORT,
  orElse,
  programOn,
} from "../base/mod.ts";
import type { NodeSettings } from "../host/home/mod.ts";
import { canInterceptChildren } from "../host/sys/file_calls/mod.ts";
import { hostPathAbsence, imageProblem } from "../image/container/mod.ts";
import { hasProgram, ownPlatform } from "../package/mod.ts";
import { type FleetCoreOptions, LAPTOP_LABEL, MANAGERS_BYTES_MAX, ROLLBACK_LABEL } from "./core/mod.ts";

/**
 * Returns the description that this node publishes for placement: its location, labels, capacity, managers and
 * encryption key.
 */
export function localNodeSpec(
  settings: NodeSettings,
  sealKey: Uint8Array,
  log: (line: string) => void,
): FleetCoreOptions["spec"] {
  const { region, zone, labels, capacity, network: { preset, managers } } = settings;
  return { region, zone, labels, capacity, preset, managers: fittingManagers(managers, log), sealKey };
}

/** The labels for this machine's processor and battery, and for those of `programs` that it lacks. */
export function ownMachineLabels(programs: readonly string[]): Labels {
  // The test for images throws on a full disk, which is no reason to move their services away.
  const lacking = programs.filter((program) =>
    program === IMAGE_SUPPORT
      ? orElse(imageProblem, undefined)
      : !(program === OPEN_FILES_SUPPORT
        ? orElse(() => canInterceptChildren([process.execPath, "__intercept"]), true)
        : isProvided(program))
  );
  return {
    arch: process.arch,
    ...machineLabels(ownPlatform(), lacking),
    ...isLaptop() && { [LAPTOP_LABEL]: "1" },
    [ROLLBACK_LABEL]: "1",
  };
}

/** Whether this machine has a built-in battery. Every Mac counts, since macOS sleeps by default. */
function isLaptop(): boolean {
  return process.platform === "darwin" ||
    orElse(() => readdirSync("/sys/class/power_supply").some((name) => name.startsWith("BAT")), false);
}

function isProvided(required: string): boolean {
  const path = hostPathIn(required);
  if (path !== undefined) return hostPathAbsence(path) === undefined;
  const program = programOn(ownPlatform(), required);
  return program === undefined || hasProgram(program);
}

/**
 * Returns the managers that fit into the node's record. Dropping the rest is safe, and necessary because all nodes must
 * know this node's effective list.
 */
function fittingManagers(managers: readonly string[], log: (line: string) => void): readonly string[] {
  let bytes = 0;
  const fitting = managers.filter((name) => (bytes += 1 + name.length) <= MANAGERS_BYTES_MAX);
  if (fitting.length === managers.length) return managers;
  if (managers.includes("*")) return ["*"];
  log(
    `warn: only the first ${fitting.length} managers of node.toml can change services here: the list is too long`,
  );
  return fitting;
}

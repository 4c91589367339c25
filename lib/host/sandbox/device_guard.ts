/**
 * A worker of root owns /dev/null and its like, and could close them to every program of the machine. bubblewrap cannot mount a
 * device read-only and keep it usable. So the launcher makes /dev read-only first, and bubblewrap's mounts inherit that.
 */
import { canMakeDevicesReadOnly, ownsDevices } from "../sys/mod.ts";
import type { SandboxView } from "./sandbox_plan.ts";

/** Whether the launcher makes /dev read-only for this view. The view of the machine has the devices as its owner has them. */
export function guardsDevices(view: SandboxView): boolean {
  return view === "own" && ownsDevices() && canMakeDevicesReadOnly();
}

/** Why a worker that sees only its own files can change the machine's devices; undefined if it cannot. */
export function deviceGap(): string | undefined {
  if (!ownsDevices() || canMakeDevicesReadOnly()) return undefined;
  return "the agent is root without CAP_SYS_ADMIN, so a service can change the modes of /dev/null and other devices";
}

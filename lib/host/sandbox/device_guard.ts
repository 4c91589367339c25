/**
 * A worker that runs as root owns /dev/null and similar devices, and could make them unusable for the whole machine
 * with chmod. bubblewrap cannot mount a device read-only and keep it usable. So the launcher makes /dev read-only
 * first, and bubblewrap's mounts inherit that.
 */
import { canMount, ownsDevices } from "../sys/mod.ts";
import type { SandboxView } from "./sandbox_plan.ts";

/**
 * Whether the launcher makes /dev read-only for this view. The view "machine" keeps the user's normal access to
 * devices.
 */
export function guardsDevices(view: SandboxView): boolean {
  return view === "own" && ownsDevices() && canMount();
}

/** Why a worker that sees only its own files can change the machine's devices; undefined if it cannot. */
export function deviceGap(): string | undefined {
  if (!ownsDevices() || canMount()) return undefined;
  return "the agent is root without CAP_SYS_ADMIN, so a service can change the modes of /dev/null and other devices";
}

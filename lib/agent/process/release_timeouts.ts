import { orElse, programStopMs } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import { openingTimeMs, packageManifest, PROGRAM_FORMAT, programSettings, releaseSettings } from "../../package/mod.ts";
import { DEFAULT_TIMEOUTS, type ReleaseTimeouts } from "../core/mod.ts";
import { instanceProcesses } from "./process_scan.ts";

/** The timeouts of a package. One that cannot be read has the defaults: its worker reports the damage. */
export function timeoutsOf(sha256: string | undefined): ReleaseTimeouts {
  return orElse(() => {
    const manifest = packageManifest(sha256 ?? "");
    const { startTimeoutMs, drainTimeoutMs } = releaseSettings(manifest);
    // Add the time to stop the service's external program, which is signalled only after its calls have drained.
    const stopMs = programSettings(manifest).command === undefined ? 0 : programStopMs(drainTimeoutMs);
    const boundsAllAttempts = manifest.format === PROGRAM_FORMAT;
    return {
      startTimeoutMs: startTimeoutMs + openingTimeMs(manifest),
      drainTimeoutMs: drainTimeoutMs + stopMs,
      ...boundsAllAttempts && { boundsAllAttempts },
    };
  }, DEFAULT_TIMEOUTS);
}

/**
 * Whether a package's worker marks the processes that it starts, so that a `ProcessTree` can find them. Only the
 * workers of packages in `PROGRAM_FORMAT` do.
 */
export function marksTree(sha256: string | undefined): boolean {
  return orElse(() => packageManifest(sha256 ?? "").format === PROGRAM_FORMAT, false);
}

/**
 * Returns the longest drain timeout of this node's workers, and at least the default. It considers the running
 * workers' packages and `packages`, because only Linux can list the processes.
 */
export function longestDrainMs(packages: readonly string[] = []): number {
  const running = instanceProcesses(home()).map(({ command }) => command.at(-1));
  const drainsMs = [...new Set([...packages, ...running])].map((sha256) => timeoutsOf(sha256).drainTimeoutMs);
  return Math.max(DEFAULT_TIMEOUTS.drainTimeoutMs, ...drainsMs);
}

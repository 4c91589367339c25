/** The number of crashes that are remembered of one instance or sidecar. */
export const CRASHES_MAX = 100;
const SIDECARS_MAX = 64;
const TEXT_LENGTH_MAX = 1000;

/** An exit of a process that Cell did not request. */
export interface Crash {
  readonly agoMs: number;
  /** How long the process had been up. Null if it never was, or if somebody killed it. */
  readonly upMs: number | null;
}

/** The crashes of a sidecar. Its worker starts it again, so the agent does not see them. */
export interface SidecarReport {
  readonly name: string;
  /** The reason of the last crash. */
  readonly reason: string;
  /** Oldest first. */
  readonly crashes: readonly Crash[];
  /** The uptime of its present process; null between two. */
  readonly upMs: number | null;
}

/** Reads the reports in a `hello` reply, and drops invalid ones. */
export function sidecarReportsIn(values: readonly unknown[]): SidecarReport[] {
  const isUptime = (value: unknown): boolean => value === null || Number.isFinite(value);
  const isCrash = (crash: Crash | null): boolean => Number.isFinite(crash?.agoMs) && isUptime(crash?.upMs);
  return values.slice(0, SIDECARS_MAX).flatMap((value) => {
    const { name, reason, crashes, upMs } = Object(value) as SidecarReport;
    if (typeof name !== "string" || typeof reason !== "string" || !Array.isArray(crashes) || !isUptime(upMs)) return [];
    const texts = { name: name.slice(0, TEXT_LENGTH_MAX), reason: reason.slice(0, TEXT_LENGTH_MAX) };
    return [{ ...texts, crashes: crashes.slice(-CRASHES_MAX).filter(isCrash), upMs }];
  });
}

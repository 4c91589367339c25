/** How a check ended: only `fail` keeps services from working. */
export type CheckStatus = "ok" | "warn" | "fail";

/** The result of a check. */
export interface CheckResult {
  status: CheckStatus;
  /** The result, in one line. */
  found: string;
  /** The remedy; there whenever the status is not ok. It may have several lines. */
  advice?: string;
}

/** Returns the command that runs this program with a subcommand. */
export type SelfCommand = (name: string) => readonly string[];

/** One diagnostic check of the machine. */
export type Check = (selfCommand: SelfCommand) => CheckResult | Promise<CheckResult>;

/** Checks by the names that `cell doctor` prints, in the order in which they run. */
export type Checks = Readonly<Record<string, Check>>;

/** The advice after a trial in a sandbox has failed. */
export const TRIAL_REMEDY =
  "A security module or an outer container may forbid this step: see `sudo dmesg`, and allow it for bwrap or slirp4netns";

/** A result that nothing has to be done about. */
export function ok(found: string): CheckResult {
  return { status: "ok", found };
}

/** A result that may become a problem. */
export function warn(found: string, advice: string): CheckResult {
  return { status: "warn", found, advice };
}

/** A result that keeps services from working. */
export function fail(found: string, advice: string): CheckResult {
  return { status: "fail", found, advice };
}

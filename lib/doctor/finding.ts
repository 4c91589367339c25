/** How a check ended: only `fail` keeps services from working. */
export type FindingStatus = "ok" | "warn" | "fail";

/** The result of a check. */
export interface Finding {
  status: FindingStatus;
  /** The result, in one line. */
  found: string;
  /** The remedy; there whenever the status is not ok. It may have several lines. */
  advice?: string;
}

/** Returns the command that runs this program with a subcommand. */
export type SelfCommand = (name: string) => readonly string[];

/** One diagnostic check of the machine. */
export interface Check {
  name: string;
  /** Without `selfCommand`, a check leaves out the steps that need a child of this program. */
  run(selfCommand?: SelfCommand): Finding | Promise<Finding>;
}

/** A finding that nothing has to be done about. */
export function ok(found: string): Finding {
  return { status: "ok", found };
}

/** A finding that may become a problem. */
export function warn(found: string, advice: string): Finding {
  return { status: "warn", found, advice };
}

/** A finding that keeps services from working. */
export function fail(found: string, advice: string): Finding {
  return { status: "fail", found, advice };
}

/** The operator's reason behind an error or a response that tells its client less. */
import { toCellError } from "../../base/mod.ts";

const reasons = new WeakMap<Error | Response, string>();

/** Notes for the log that `cause`, a sentence or anything thrown, has led to `shown`. Returns `shown`. */
export function causedBy<Shown extends Error | Response>(shown: Shown, cause: unknown): Shown {
  const noted = cause instanceof Error ? reasons.get(cause) : undefined;
  reasons.set(shown, typeof cause === "string" ? cause : noted ?? toCellError(cause).message);
  return shown;
}

/** The reason for a response; undefined for a response that a program has made. */
export function reasonFor(response: Response): string | undefined {
  return reasons.get(response);
}

import { lacksTools, skipsWithout } from "../../../lib/base/testing/mod.ts";
import { tryBubblewrap } from "../../../lib/host/sandbox/mod.ts";
import { landlockAbi } from "../../../lib/host/sys/mod.ts";

/** The levels of the sandbox. */
export const LEVELS = ["bubblewrap", "landlock"] as const;

/** Whether the tests of a level are skipped, because this machine does not have it. False with CI=true. */
export function lacksLevel(level: typeof LEVELS[number]): boolean {
  if (level === "landlock") return landlockAbi() <= 0 && skipsWithout("a kernel with Landlock");
  if (lacksTools("bwrap")) return true;
  const problem = tryBubblewrap("own");
  return problem !== undefined && skipsWithout(`a bubblewrap that works (${problem})`);
}

import type { Release } from "../../../fleet/core/mod.ts";
import { wordOf } from "../../../fleet/core/testing/simulated_agent.ts";

/** The simulation's only service. */
export const SERVICE = "orders";

/** The releases that a user may deploy. A broken one crashes at its start, and an uncopied one has no `[cell.data]`. */
export type ReleaseKind = "good" | "broken" | "uncopied" | "broken uncopied";

/** Whether a release's kind, which is the name of its package, has this word. */
export function isOfKind(release: Release, word: "broken" | "uncopied"): boolean {
  return wordOf(release.package).includes(word);
}

import { MINUTE } from "../../../base/mod.ts";
import type { Survey } from "./survey.ts";

/** A survey is made at least this often. It finds the changes that have no trace, such as a package deleted by hand. */
const REUSED_MS_MAX = MINUTE;

/** Keeps a survey for as long as its inputs are unchanged, since each one looks at all services. */
export class StandingSurvey {
  #last: { readonly inputs: readonly unknown[]; readonly survey: Survey; readonly atMs: number } | undefined;

  /** The last survey, if it was made of identical `inputs` and waits for nothing. */
  of(inputs: readonly unknown[]): Survey | undefined {
    const last = this.#last;
    if (last === undefined || performance.now() - last.atMs >= REUSED_MS_MAX) return undefined;
    return inputs.every((input, index) => input === last.inputs[index]) ? last.survey : undefined;
  }

  /** Notes a survey. `inputs` must be from before its beginning, so that a change during it causes another. */
  keep(inputs: readonly unknown[], survey: Survey): void {
    const isWaiting = survey.collectedAtMs === undefined || survey.facts.uncovered.length > survey.omissions.length;
    this.#last = isWaiting ? undefined : { inputs, survey, atMs: performance.now() };
  }
}

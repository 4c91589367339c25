/** Makes the plan of a deploy: `plan.ts` has the sequence, `checks.ts` the checks, and `steps.ts` the resulting steps. */
export type { AppOverview, Subject } from "./draft.ts";
export { mixedMachinesWarning } from "./mixed_machines.ts";
export { type Plan, plan } from "./plan.ts";
export { releasesIn } from "./steps.ts";
export { withImportAdvice } from "./import_advice.ts";

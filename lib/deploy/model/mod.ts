/** The values that all parts of a deploy share: options, events, and the context that carries them. */
export type { Context, DeployContext, Reporter } from "./context.ts";
export type { DeployEvent } from "./events.ts";
export type { DeployOptions, ReleaseOptions, SettleOptions } from "./options.ts";
export { type AbsentNode, type Outcome, RolloutError } from "./outcomes.ts";
export type * from "./release.ts";
export { queryAdvice, report, TaskProgress } from "./reporting.ts";
export type { Step } from "./step.ts";
export { SERVICES_AT_ONCE } from "./services_at_once.ts";

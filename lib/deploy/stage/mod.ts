/** Finds the stage of a source, and keeps stages and production apart. */
export { shareServicesOf, stageOfApp, stageOfSource } from "./source_stage.ts";
export { checkStage } from "./stage_checks.ts";
export { assertKeepsProduction, assertShared } from "./stage_dependencies.ts";
export { type AskedApp, stageSelection } from "./stage_owners.ts";

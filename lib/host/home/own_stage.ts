import { assertStageName, CLUSTER_SERVICES, type Stage } from "../../base/mod.ts";

/**
 * The environment variable that names the stage (a non-production copy of an application) in which a command, or a
 * worker and its children, run.
 */
export const STAGE_VARIABLE = "CELL_STAGE";
/**
 * The environment variable with the comma-separated service names that get no stage suffix. Generated clients also read
 * it.
 */
const SHARED_VARIABLE = "CELL_STAGE_SHARED";

/** The name of this process's stage, from `--stage` or CELL_STAGE; undefined in production. Throws like `assertStageName`. */
export function currentStage(): string | undefined {
  const name = process.env[STAGE_VARIABLE];
  if (name !== undefined) assertStageName(name, `${STAGE_VARIABLE}: `);
  return name;
}

/** Like `currentStage`, but also returns the services that the stage shares with production. */
export function ownStage(): Stage | undefined {
  const name = currentStage();
  return name === undefined ? undefined : { name, shared: process.env[SHARED_VARIABLE]?.match(/[^,]+/g) ?? [] };
}

/** The variables that put a process into a stage. */
export function stageVariables(stage: Stage | undefined): Record<string, string> {
  return stage === undefined
    ? {}
    : { [STAGE_VARIABLE]: stage.name, [SHARED_VARIABLE]: [...stage.shared, ...CLUSTER_SERVICES].join(",") };
}

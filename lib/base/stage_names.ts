/**
 * A stage is a copy of an application beside production. Its services and events are ordinary ones named NAME--STAGE. Only a
 * package's manifest says that a service belongs to a stage, because other services may have "--" in their names, too.
 */
import { CellError } from "./errors.ts";

/** A stage (a copy of an application beside production), as recorded in the manifests of its services. */
export interface Stage {
  readonly name: string;
  /** The services of production that the stage may call. */
  readonly shared: readonly string[];
}

const SEPARATOR = "--";
const STAGE_NAME = /^[a-z0-9]+(?:-[a-z0-9]+)*$/;
const STAGE_LENGTH_MAX = 40;

/** The built-in services, which production and all stages share. */
export const CLUSTER_SERVICES: readonly string[] = ["nucleus", "consensus", "dht", "vivaldi", "gateway", "autoscaler"];

/** Throws INVALID_ARGUMENT unless a stage may have this name. The message begins with `place`. */
export function assertStageName(name: string, place = ""): void {
  if (name !== "production" && name.length <= STAGE_LENGTH_MAX && STAGE_NAME.test(name)) return;
  const why = name === ""
    ? "the stage's name is empty. For production, name no stage at all"
    : name === "production"
    ? "production is not a stage. For production, name no stage at all"
    : `a stage's name has at most ${STAGE_LENGTH_MAX} lower-case letters and digits, with single hyphens between them, ` +
      `such as pr-17; found ${JSON.stringify(name.slice(0, 80))}`;
  throw new CellError("INVALID_ARGUMENT", place + why);
}

/** Throws INVALID_ARGUMENT unless `pattern` is a stage's name, in which one `*` may stand for any text. */
export function assertStagePattern(pattern: string): void {
  if (!pattern.includes("*")) return assertStageName(pattern);
  if (/^(?!-|.*--|.*-$)[a-z0-9-]*\*[a-z0-9-]*$/.test(pattern)) return;
  throw new CellError("INVALID_ARGUMENT", 'a pattern is the name of a stage with one * in it, such as "pr-*"');
}

/** Whether a stage's name matches a pattern of `assertStagePattern`. */
export function matchesStage(pattern: string, stage: string): boolean {
  const [start = "", end] = pattern.split("*");
  return end === undefined ? stage === start : stage.startsWith(start) && stage.slice(start.length).endsWith(end);
}

/**
 * Appends the stage's suffix to the name of a service or event, unless it is already there. An undefined `stage` means
 * production, which has no suffix.
 */
export function stagedName(name: string, stage: string | undefined): string {
  return stage === undefined || name.endsWith(SEPARATOR + stage) ? name : name + SEPARATOR + stage;
}

/** The reverse of `stagedName`: the name that the code uses. */
export function plainName(name: string, stage: string | undefined): string {
  return stage !== undefined && name.endsWith(SEPARATOR + stage) ? name.slice(0, -(SEPARATOR + stage).length) : name;
}

/**
 * Resolves a service name used by code that runs in a stage. Shared services, built-in services and services of another
 * cluster or of the open network get no stage suffix.
 */
export function serviceInStage(name: string, stage: Stage | undefined): string {
  if (stage === undefined || stage.shared.includes(name) || CLUSTER_SERVICES.includes(name)) return name;
  return name.includes("@") || name.includes("/") ? name : stagedName(name, stage.name);
}

/**
 * Returns the stage in a name of the form NAME--STAGE; undefined without "--". The caller must know that the service
 * belongs to a stage.
 */
export function stageSuffix(service: string): string | undefined {
  const at = service.lastIndexOf(SEPARATOR);
  return at === -1 ? undefined : service.slice(at + SEPARATOR.length);
}

/** The common prefix of the store keys of all stages. */
export const STAGE_KEYS = "cell-stage/";

/** The prefix of a stage's keys in the store. */
export function stageKeyPrefix(stage: string): string {
  return `${STAGE_KEYS}${stage}/`;
}

import { IDLE_MS_MIN, type ScaledDeployRequest } from "../../service/agent_api/mod.ts";
import { CPU_TARGET_MAX, isScaling, rulesAfterDeploy } from "../../service/scaling_rules/mod.ts";
import { type CellError, MINUTE, notStartedError, SECOND } from "../../base/mod.ts";
import { INSTANCES_MAX } from "../../host/home/mod.ts";
import { checkEnvironment } from "../../package/mod.ts";
import type { StoredSettings } from "../../state/mod.ts";

/** The settings of a service that apply to all its releases. */
export type Settings = Omit<StoredSettings, "stopped">;

/** The default of `minReplicas`. It is at least any replica count, so no instance is stopped as idle. */
export const ALWAYS_ALL = INSTANCES_MAX;

/** The default time for which an instance above the minimum may be idle. */
export const IDLE_MS_DEFAULT = 5 * MINUTE;

/** The default settings of a new service. */
const DEFAULTS: Settings = {
  replicas: 1,
  minReplicas: ALWAYS_ALL,
  maxReplicas: undefined,
  idleMs: IDLE_MS_DEFAULT,
  rules: {},
  fixedAfter: undefined,
  swap: "auto",
};

/** The longest delay that a timer supports: 24.8 days. */
const IDLE_MS_MAX = 2 ** 31 - 1;
const OBSERVE_MS_MAX = 60 * MINUTE;
/** The default time for which the old and the new release run side by side. */
export const OBSERVE_MS_DEFAULT = 2 * SECOND;

/** Throws INVALID_ARGUMENT unless `count` is a valid instance count. */
export function assertCount(what: string, count: number): void {
  assertWhole(what, count, 0, INSTANCES_MAX);
}

/**
 * Returns a service's settings after a deploy. Each comes from the request, else the previous settings, else the
 * defaults. Throws INVALID_ARGUMENT for invalid or contradictory values.
 */
export function settingsAfter(before: Settings | undefined, request: ScaledDeployRequest): Settings {
  checkBounds(request);
  const was = before ?? DEFAULTS;
  const { minReplicas = was.minReplicas, maxReplicas = was.maxReplicas, idleMs = was.idleMs } = request;
  const floor = minReplicas === ALWAYS_ALL ? 0 : minReplicas;
  const replicas = request.replicas ?? clamp(was.replicas, floor, maxReplicas);
  const rules = rulesAfterDeploy(was.rules, request);
  const fixedAfter = request.replicas === undefined && isScaling(rules) ? was.fixedAfter : undefined;
  const settings = { replicas, minReplicas, maxReplicas, idleMs, rules, fixedAfter, swap: was.swap };
  assertTogether(settings);
  return settings;
}

/** Throws INVALID_ARGUMENT when the numbers of instances contradict each other. */
export function assertTogether({ replicas, minReplicas, maxReplicas = INSTANCES_MAX }: Settings): void {
  if (replicas > maxReplicas) {
    throw invalid(
      `${replicas} instances: the maximum of this service is ${maxReplicas}. Raise it with cell deploy FILE --max N.`,
    );
  }
  if (minReplicas !== ALWAYS_ALL && minReplicas > maxReplicas) {
    throw invalid(
      `a minimum of ${minReplicas} instances: the maximum of this service is ${maxReplicas}. ` +
        `Lower --min or min_replicas in cell.toml, such as min_replicas = ${maxReplicas}, or raise --max.`,
    );
  }
}

/** Throws INVALID_ARGUMENT if a setting in the request is out of range. */
export function checkBounds(
  { replicas, minReplicas, maxReplicas, idleMs, observeMs, cpuTarget, env }: ScaledDeployRequest,
): void {
  if (replicas !== undefined) assertCount("instances", replicas);
  if (minReplicas !== undefined) assertCount("the minimum of instances", minReplicas);
  if (maxReplicas !== undefined) assertWhole("the maximum of instances", maxReplicas, 1, INSTANCES_MAX);
  if (idleMs !== undefined) assertWhole("idleMs", idleMs, IDLE_MS_MIN, IDLE_MS_MAX);
  if (observeMs !== undefined) assertWhole("observeMs", observeMs, 0, OBSERVE_MS_MAX);
  if (cpuTarget !== undefined && !(cpuTarget > 0 && cpuTarget <= CPU_TARGET_MAX)) {
    throw invalid(`cpuTarget: expected a share of a core above 0 and up to ${CPU_TARGET_MAX}, found ${cpuTarget}`);
  }
  if (replicas !== undefined && minReplicas !== undefined && replicas !== 0 && replicas < minReplicas) {
    throw invalid(`${replicas} instances with a minimum of ${minReplicas}: ask for at least the minimum`);
  }
  if (env !== undefined) checkEnvironment(env, "the environment");
}

/**
 * Returns "auto" if the load decides the count, "fixed" if `cell scale` has overridden that, and "manual" without a
 * target or timetable.
 */
export function scalingModeOf(
  { rules, fixedAfter }: Pick<Settings, "rules" | "fixedAfter">,
  isFixed: boolean = fixedAfter !== undefined,
): "auto" | "fixed" | "manual" {
  if (!isScaling(rules)) return "manual";
  return isFixed ? "fixed" : "auto";
}

function clamp(count: number, minimum: number, maximum = INSTANCES_MAX): number {
  return Math.min(Math.max(count, minimum), maximum);
}

function assertWhole(what: string, value: number, minimum: number, maximum: number): void {
  if (Number.isInteger(value) && value >= minimum && value <= maximum) return;
  throw invalid(`${what}: expected a whole number from ${minimum} to ${maximum}, found ${value}`);
}

function invalid(message: string): CellError {
  return notStartedError("INVALID_ARGUMENT", message);
}

import { MINUTE } from "../../base/mod.ts";
import type { BuiltPackage, ClusterConfig, ServiceConfig } from "../../package/mod.ts";
import type { KeepRequest, ScaledDeployRequest } from "../../service/agent_api/mod.ts";
import type { DeployOptions, Release } from "../model/mod.ts";
import { requestFields } from "./carry_over.ts";

/** The default observation time of a canary. It is longer than for other releases, because a canary gets few calls. */
const CANARY_OBSERVE_MS = 1 * MINUTE;

/** Builds the request for a package. The options override cell.toml. */
export function requestOf(
  { mode, isInApp }: Pick<Release, "mode" | "isInApp">,
  { service, sha256, config, hasConfig }: Pick<BuiltPackage, "service" | "sha256" | "config" | "hasConfig">,
  options: DeployOptions,
): ScaledDeployRequest {
  const { parallel, force } = options;
  const settings = requestFields({
    replicas: options.instances,
    minReplicas: options.minReplicas ?? config.minReplicas,
    maxReplicas: options.maxReplicas ?? config.maxReplicas,
    idleMs: options.idleMs ?? config.idleMs,
    cpuTarget: config.cpuTarget,
    scaling: config.scaling,
  }, { hasConfig, isInApp });
  const observeMs = options.observe ?? (options.canary === undefined ? undefined : CANARY_OBSERVE_MS);
  return {
    service,
    package: sha256,
    mode,
    ...settings,
    ...variableFields(config.env, options),
    ...parallel && { parallel },
    ...force && { force },
    ...observeMs !== undefined && { observeMs },
  };
}

/** Returns the variables of a request. The agent applies them to those that the service has. */
function variableFields(
  lines: ServiceConfig["env"] = {},
  { variables = {}, unsetEnv = [] }: DeployOptions,
): Pick<KeepRequest, "env" | "unsetEnv"> {
  const env = { ...lines, ...variables };
  // The agent takes a value that equals its line for the line, and would keep the value of an earlier option.
  const unset = [...unsetEnv, ...Object.keys(variables).filter((name) => variables[name] === lines[name])];
  return { ...Object.keys(env).length > 0 && { env }, ...unset.length > 0 && { unsetEnv: unset } };
}

/** The replica count and the placement in the request for a service. */
export type KeptSize = Pick<KeepRequest, "keep" | "replicas" | "spread" | "where" | "replaceAfterMs">;

/** Returns the requested replica count and placement. The options override cell.toml. */
export function sizeOf(options: DeployOptions, config: ClusterConfig = {}, isInApp = false): KeptSize {
  const replaceAfterMs = options.replaceAfterMs ?? config.replaceAfterMs;
  return requestFields({
    // `--instances` overrides the `keep` of cell.toml, except for "exactly-one". That value is still sent, so that the
    // agent can decide whether the instance count conflicts with it.
    keep: options.keep ?? (options.instances === undefined || config.keep === "exactly-one" ? config.keep : undefined),
    replicas: options.instances,
    spread: options.spread ?? config.spread,
    where: options.where ?? config.where,
    replaceAfterMs: replaceAfterMs === Infinity ? null : replaceAfterMs,
  }, { isInApp });
}

import { nameList } from "../../base/mod.ts";
import {
  checkEnvironment,
  packageManifest,
  roleOf,
  variablesAfter,
  type VariablesAndLines,
} from "../../package/mod.ts";
import { type DeployRequest, DEV_VARIABLE } from "../../service/agent_api/mod.ts";

/** The name that stands for the variables that this node cannot decrypt. */
export const UNREADABLE_NAME = "*";

/** All variables of a new release, and lines for the user. `env` is undefined if the variables stay as they are. */
export interface RequestVariables {
  readonly env: DeployRequest["env"];
  readonly warnings: readonly string[];
}

/**
 * Applies a request to the variables of the release that it continues. Throws INVALID_ARGUMENT if there are too many,
 * and like `packageManifest`.
 */
export function variablesOfRequest(
  { service, package: sha256, env: given, unsetEnv = [] }: DeployRequest,
  before: VariablesAndLines,
): RequestVariables {
  // A role's variables are options that depend on each other, and `cell dev` always sends all variables.
  const replacesAll = roleOf(sha256) !== undefined || DEV_VARIABLE in process.env || Bun.deepEquals(given, {});
  if (replacesAll) return { env: given, warnings: [] };
  // The preview of such a replacement lists the loss, so the command asks.
  if (UNREADABLE_NAME in before.env) return { env: given ?? (unsetEnv.length > 0 ? {} : undefined), warnings: [] };
  const lines = packageManifest(sha256).variables;
  const { env, overriding } = variablesAfter(before, { env: given ?? {}, lines }, unsetEnv);
  checkEnvironment(env, `the environment of ${service}`);
  const unchanged = unsetEnv.filter((name) => env[name] === before.env[name]);
  const inherited = Object.keys(env).filter((name) => env[name] !== given?.[name]);
  // Without fingerprints, a line that the user has just deleted looks like an option.
  const ofUnknownOrigin = before.lines === undefined && lines !== undefined ? inherited : [];
  return {
    env: given === undefined && Bun.deepEquals(env, before.env) ? undefined : env,
    warnings: [
      ...overriding.map((name) =>
        `${service}: ${name} from an earlier --env wins over [cell.env]. To use the line: --unset-env ${name}`
      ),
      ...ofUnknownOrigin.length === 0
        ? []
        : [`${service} keeps ${nameList(ofUnknownOrigin)}, which [cell.env] lacks. To remove one: --unset-env NAME`],
      ...unchanged.map((name) =>
        Object.hasOwn(env, name)
          ? `${service} keeps ${name}, because [cell.env] sets it`
          : `${service} has no variable ${name}`
      ),
    ],
  };
}

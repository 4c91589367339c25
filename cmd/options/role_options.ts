import { resolve } from "node:path";
import { Option } from "@commander-js/extra-typings";
import { UsageError } from "../../lib/base/mod.ts";
import { negatedFlag, type RoleEntry, type RoleOption } from "../../lib/service/role/mod.ts";
import type { AnyCommand } from "../command/command.ts";
import { remoteSession } from "../remote/current_session.ts";
import type { EnvOptions } from "./env_options.ts";

/**
 * Adds a role's options to a command. `cell deploy` accepts the options of all roles, but only each role's own help
 * shows them.
 */
export function addRoleOptions(command: AnyCommand, { options = [] }: RoleEntry, shown?: "hidden"): void {
  const isHidden = shown === "hidden";
  for (const one of options) {
    const option = new Option(one.flags, one.description).hideHelp(isHidden);
    const parse = one.flags.endsWith("<file>") ? (path: string) => pathOnNode(path, one) : joined;
    // Two roles may have the same flag.
    if (!command.options.some(({ flags }) => flags === one.flags)) {
      command.addOption(option.required ? option.argParser(parse) : option);
    }
    if (one.guard !== undefined) {
      command.addOption(
        new Option(negatedFlag(one), `turn ${one.flags} off; deploys keep it otherwise`).hideHelp(isHidden),
      );
    } else if (one.loss !== undefined) command.addOption(new Option(negatedFlag(one)).hideHelp());
  }
}

/** Converts a command's parsed options to the role's environment variables. */
export function roleVariables({ options = [] }: RoleEntry, given: object): Record<string, string> {
  return Object.fromEntries(options.flatMap(({ flags, variable }) => {
    const value: unknown = Reflect.get(given, new Option(flags).attributeName());
    return value === undefined ? [] : [[variable, String(value)]];
  }));
}

/**
 * Returns the options of `cell deploy` with the role's own options converted to `--env`. Throws UsageError for options
 * of another role.
 */
export function withRoleVariables(given: EnvOptions, source: string, roles: readonly RoleEntry[]): EnvOptions {
  const own = roles.find(({ name }) => name === source);
  for (const role of roles) {
    const variables = roleVariables(role, given);
    const stray = role.options?.find(({ variable, flags }) => variable in variables && !hasFlags(own, flags));
    if (stray === undefined) continue;
    const commands = roles.filter((one) => hasFlags(one, stray.flags)).map(({ name }) => `\`cell deploy ${name}\``);
    throw new UsageError(`${stray.flags.split(" ")[0]} belongs to ${commands.join(" or ")}`);
  }
  const env = Object.entries(own ? roleVariables(own, given) : {}).map(([name, value]) => `${name}=${value}`);
  return env.length === 0 ? given : { ...given, env: [...given.env ?? [], ...env] };
}

/** Resolves the path in a role's option. Throws under `--remote`, because the role opens the file on its own node. */
function pathOnNode(path: string, { variable }: RoleOption): string {
  if (remoteSession() === undefined) return resolve(path);
  throw new UsageError(`the role cannot read a file of this machine. Name one of its node: --env ${variable}=PATH`);
}

function joined(value: string, before: string | undefined): string {
  return before === undefined ? value : `${before},${value}`;
}

function hasFlags(role: RoleEntry | undefined, flags: string): boolean {
  return role?.options?.some((option) => option.flags === flags) === true;
}

import { Option } from "@commander-js/extra-typings";
import type { RoleEntry } from "../../lib/service/role/mod.ts";
import type { AnyCommand } from "../cli/command.ts";
import type { ReleaseOptions } from "../deploy/deploy_options.ts";
import { UsageError } from "../cli/usage_error.ts";

/** Adds the options of a role to a command. `cell deploy` takes those of all roles, and leaves them to the roles' help. */
export function addRoleOptions(command: AnyCommand, { options = [] }: RoleEntry, shown?: "hidden"): void {
  for (const { flags, description } of options) {
    const option = new Option(flags, description).hideHelp(shown === "hidden");
    command.addOption(option.required ? option.argParser(joined) : option);
  }
}

/** The variables that the parsed options of a command set for a role. */
export function roleVariables({ options = [] }: RoleEntry, given: object): Record<string, string> {
  return Object.fromEntries(options.flatMap(({ flags, variable }) => {
    const value: unknown = Reflect.get(given, new Option(flags).attributeName());
    return value === undefined ? [] : [[variable, String(value)]];
  }));
}

/** The options of `cell deploy` with those of its role as `--env`. Throws UsageError for options of another role. */
export function withRoleVariables(given: ReleaseOptions, source: string, roles: readonly RoleEntry[]): ReleaseOptions {
  const env = roles.flatMap((role) => {
    const variables = Object.entries(roleVariables(role, given));
    const stray = role.name === source
      ? undefined
      : role.options?.find(({ variable }) => variable === variables[0]?.[0]);
    if (stray !== undefined) {
      throw new UsageError(`${stray.flags.split(" ")[0]} belongs to \`cell deploy ${role.name}\``);
    }
    return variables.map(([name, value]) => `${name}=${value}`);
  });
  return env.length === 0 ? given : { ...given, env: [...given.env ?? [], ...env] };
}

function joined(value: string, before: string | undefined): string {
  return before === undefined ? value : `${before},${value}`;
}

import { amended, CellError, hasReason, UsageError } from "../../lib/base/mod.ts";
import { hostRole, type RoleEntry, roleSchema } from "../../lib/service/role/mod.ts";
import { drainOnSignals } from "../../lib/service/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { addRoleOptions, roleVariables } from "../options/role_options.ts";
import { announce, endWith } from "../run/banner_and_exit.ts";
import { parseServiceName } from "../options/service_name.ts";
import { say } from "../terminal/stderr.ts";

/** Creates the command `cell ROLE` with its `subcommands`, such as `cell consensus status`. */
export function roleCommand(entry: RoleEntry, subcommands: readonly AnyCommand[]): AnyCommand {
  const { name: role, summary } = entry;
  const command = createCommand(role, {
    description: `Run the role ${role} in the foreground: ${summary}.`,
    examples: entry.helpExamples ?? [
      [`cell ${role}`, "until SIGTERM or Ctrl-C"],
      [`cell deploy ${role}`, "the agent keeps it running"],
      [`cell deploy ${role} -i 3`, "three of them"],
      [`cell describe ${role}`, "its methods, while it runs"],
    ],
  })
    .helpCommand(false)
    .option("-n, --name <name>", `the service's name (default: ${role})`, parseServiceName)
    .enablePositionalOptions()
    .action(async ({ name = role, ...given }) => {
      const log = (line: string): void => say(line);
      const schema = await roleSchema(entry, name);
      const env = { ...process.env, ...roleVariables(entry, given) };
      const service = await hostRole(await entry.load(), { schema, log, env }).catch((error: unknown) => {
        throw forCommand(error, entry);
      });
      drainOnSignals(service, log);
      announce(service, { role: entry });
      await endWith(service, log);
    });
  addRoleOptions(command, entry);
  for (const action of subcommands) command.addCommand(action);
  return command;
}

/**
 * Adapts a role's error to the command line: an invalid option becomes a UsageError, and hints do not name a file to
 * deploy.
 */
function forCommand(error: unknown, { name: role }: RoleEntry): unknown {
  if (!(error instanceof CellError)) return error;
  const { code, message } = error;
  if (hasReason(error, "role-option")) return new UsageError(message);
  if (code !== "ALREADY_EXISTS") return error;
  return amended(error, { message: message.replace(`cell deploy FILE --name ${role}`, `cell deploy ${role}`) });
}

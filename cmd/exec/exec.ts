import { type AnyCommand, createCommand } from "../command/command.ts";
import { assertOwnJson } from "../command/json_option.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { relayCommand } from "./relay_command.ts";
import { connectToServiceNode } from "./service_node.ts";

/** `cell exec` */
export function command(): AnyCommand {
  return createCommand("exec", {
    description: "Run one command with a service's release, variables, secrets, working folder and sandbox, " +
      "on the node that has the service.",
    examples: [
      ["cell exec orders -- sqlite3 orders.db", "opens its database"],
      ["cell exec orders -- ./migrate.ts", "Cell runs a packed script"],
      ["cell exec web --inside -- nginx -s reload", "signals the running program"],
      ["cell exec web --on attic -- ls -l", "the folder of one replica"],
    ],
    notes: "The exit code is the command's. It gets a terminal if stdin, stdout and stderr\nare terminals. " +
      "Like ssh, it reads all of stdin: in a loop or a piped script,\nadd </dev/null.",
  })
    .usage("<service> [options] -- <command...>")
    .argument("<service>", "a deployed service; it need not run", parseDeployedName)
    .argument("<command...>", "what to run, with its arguments")
    .option("--on <node>", "the node of the replica: its name or id")
    .option("--inside", "run among the processes of a running instance, and end with it")
    .option("--json", "print Cell's own failure as an object")
    .action(async (service, words, { on, inside }) => {
      assertOwnJson(words);
      await using agent = await connectToServiceNode(service, on);
      await relayCommand(agent, inside ? "execInside" : "exec", service, words);
    });
}

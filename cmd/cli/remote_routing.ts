import { UsageError } from "../../lib/base/mod.ts";
import { execute } from "../../lib/host/sys/mod.ts";
import type { Program } from "../command/command.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import type { Placement } from "../remote/placement.ts";
import { checkedHost, takeRemoteOption } from "../remote/remote_option.ts";
import { runInSession } from "../remote/run_in_session.ts";
import { remindOfRemote } from "../remote/suggested_commands.ts";
import { commandsOf } from "./commands.ts";

/**
 * Applies `--remote` and CELL_REMOTE. Returns the arguments that this process has to run, or undefined if the server
 * has run the command.
 */
export async function routeCommand(program: Program, given: readonly string[]): Promise<string[] | undefined> {
  const variable = process.env["CELL_REMOTE"];
  delete process.env["CELL_REMOTE"];
  const { host: option, words } = takeRemoteOption(given);
  const [name, ...args] = words;
  const placement = commandsOf(program).find((entry) => entry.name === name)?.remote;
  if (placement === undefined || asksForHelp(args) || (option ?? variable) === undefined) return words;
  const place = typeof placement === "function" ? placement(args) : placement;
  if (option !== undefined && option !== variable && isRemote(place) && !args.includes("--json")) {
    remindOfRemote(option, commandsOf(program).filter(({ remote }) => isRemote(remote)).map((entry) => entry.name));
  }
  if (place === "option") return [...words, `--remote=${option ?? variable}`];
  if (place === "local") {
    if (option !== undefined) throw new UsageError("--remote: this command works only on this machine");
    // Re-execute this process, because `Bun.spawn` in user code passes on the environment that the process started
    // with.
    execute({ command: selfCommand(...words), env: process.env, ignoredSignals: [], heldSignals: [] });
  }
  const source = option === undefined ? "CELL_REMOTE" : "--remote";
  if (typeof place === "object") throw new UsageError(`this command does not work with ${source}: ${place.refused}`);
  return await runInSession(option ?? checkedHost(variable!, source), place, words, variable);
}

function isRemote(placement: Placement): boolean {
  return placement !== "local" && typeof placement !== "object";
}

/**
 * Whether the arguments only ask for help. A later `-h` may be a value, and mistaking it would run the command on the
 * wrong machine.
 */
export function asksForHelp(args: readonly string[]): boolean {
  return /^(\w+\0)?(--help|-h)$/.test(args.join("\0"));
}

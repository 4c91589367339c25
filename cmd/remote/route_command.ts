/**
 * Implements `--remote HOST`. Each command uses one ssh connection to `cell ssh-server`. `placement.ts` determines
 * whether the command runs on the server (`run_on_server.ts`) or on this machine (`run_on_client.ts`).
 * docs/internals/decisions has the reasons.
 */
import { UsageError } from "../../lib/base/mod.ts";
import { home } from "../../lib/host/home/mod.ts";
import { execute } from "../../lib/host/sys/mod.ts";
import type { Program } from "../cli/command.ts";
import { commandsOf } from "../cli/commands.ts";
import { exitWithError } from "../cli/exit_with_error.ts";
import { selfCommand } from "../cli/self_exec_argv.ts";
import { signalExitCode } from "../cli/signal_relay.ts";
import { setRemoteSession } from "./current_session.ts";
import { checkedHost, takeRemoteOption } from "./remote_option.ts";
import { useServerNode } from "./run_on_client.ts";
import { runOnServer } from "./run_on_server.ts";
import { openSession } from "./session.ts";
import { THIS_MACHINE } from "./ssh.ts";
import { withAppOfFolder } from "./stage_removal.ts";
import { refuseNonUtf8Arguments } from "../cli/non_utf8_arguments.ts";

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
  if (place === "option") return [...words, `--remote=${option ?? variable}`];
  if (place === "local") {
    if (option !== undefined) throw new UsageError("--remote: this command works only on this machine");
    // Re-execute this process, because `Bun.spawn` in user code passes on the environment that the process started
    // with.
    execute({ command: selfCommand(...words), env: process.env, ignoredSignals: [], heldSignals: [] });
  }
  const source = option === undefined ? "CELL_REMOTE" : "--remote";
  if (typeof place === "object") throw new UsageError(`this command does not work with ${source}: ${place.refused}`);
  return await runInSession(program, option ?? checkedHost(variable!, source), place, words, variable);
}

/** Connects to the node of `host` for one command. Returns as `routeCommand` does. */
export async function runInSession(
  program: Program,
  host: string,
  place: "server" | "server-stdin" | "client",
  words: string[],
  hostVariable?: string,
): Promise<string[] | undefined> {
  const [name, ...args] = words;
  if (words.some((word) => word.includes("\uFFFD"))) refuseNonUtf8Arguments(process.argv.length - 2);
  const sent = await withAppOfFolder(words);
  exitOnUnhandledSignals();
  const client = await openSession(host, (error) => exitWithError(error, program, name));
  const run = (): Promise<void> => runOnServer(client, sent, place === "server-stdin" || args.includes("-"));
  if (place !== "client") return void await run();
  const hostOption = host === hostVariable || host === THIS_MACHINE ? undefined : host;
  setRemoteSession({ client, ownHome: home(), hostOption, hostVariable, runOnServer: run });
  useServerNode(client, host);
  return words;
}

/**
 * Whether the arguments only ask for help. A later `-h` may be a value, and mistaking it would run the command on the
 * wrong machine.
 */
export function asksForHelp(args: readonly string[]): boolean {
  return /^(\w+\0)?(--help|-h)$/.test(args.join("\0"));
}

/**
 * Exits normally on unhandled signals. Their default action would skip the exit handlers, which stop ssh and remove the
 * temporary home.
 */
function exitOnUnhandledSignals(): void {
  for (const signal of ["SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM"] as const) {
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) process.exit(signalExitCode(signal));
    });
  }
}

/**
 * Routes commands on a machine that `cell setup` has installed. Such a machine has two binaries, whose versions may differ:
 * root's in the PATH, and the agent's, which an upgrade replaces and no other user may execute. A command of the agent's user
 * executes the agent's binary. A command of root connects to the node as with `--remote`, so its paths mean root's files.
 */
import { statSync } from "node:fs";
import { dirname } from "node:path";
import { CellError } from "../../lib/base/mod.ts";
import { home, NUCLEUS, ownerOf, sudoCommand } from "../../lib/host/home/mod.ts";
import { effectiveUserId, execute } from "../../lib/host/sys/mod.ts";
import { runInSession } from "../remote/run_in_session.ts";
import { commandsOf } from "./commands.ts";
import type { Program } from "../command/command.ts";
import { SERVER_COMMAND } from "../remote/protocol.ts";
import { takeRemoteOption } from "../remote/remote_option.ts";
import { THIS_MACHINE } from "../remote/ssh.ts";
import { SET_SUDO_PROMPT, SUDO_END } from "../remote/sudo_password.ts";
import { say } from "../terminal/stderr.ts";
import { HostShell } from "../setup/host_shell.ts";
import { AGENT_BINARY, AGENT_HOME, COMMAND_BINARY, UNIT } from "../remote/setup_layout.ts";
import { AWAIT_AGENT } from "../setup/plan.ts";
import { asksForHelp } from "./remote_routing.ts";

/**
 * Routes a command to the system's node. Returns the arguments that this process has to run, or undefined if the node
 * has run the command.
 */
export async function routeToSystemNode(program: Program, words: string[]): Promise<string[] | undefined> {
  // The forced command of an ssh key has replaced the script that would print this. If the key logs in as the agent's
  // user, that user can read the prompt in this variable.
  if (words[0] === SERVER_COMMAND && process.env["SSH_ORIGINAL_COMMAND"]?.includes(SET_SUDO_PROMPT)) say(SUDO_END);
  const owner = statSync(dirname(AGENT_BINARY)).uid;
  if (process.env["CELL_HOME"] && home() !== AGENT_HOME) return words;
  const uid = effectiveUserId();
  if (uid === owner) become([AGENT_BINARY, ...words], { ...process.env, CELL_HOME: AGENT_HOME });
  if (words[0] !== SERVER_COMMAND) return uid === 0 ? await routeForRoot(program, words, owner) : words;
  // Run `cell ssh-server` through sudo, so that the login of `cell setup pi@attic` also works for `--remote pi@attic`.
  const sudo = Bun.which("sudo");
  if (uid === 0 || sudo === null || ownerOf({ service: NUCLEUS, number: undefined }) !== undefined) return words;
  return become([sudo, "-n", COMMAND_BINARY, ...words], process.env);
}

async function routeForRoot(program: Program, words: string[], owner: number): Promise<string[] | undefined> {
  const [name = "help", ...args] = words;
  if (name === "help" || name.startsWith("-") || asksForHelp(args)) return words;
  if (process.env["CELL_REMOTE"] || takeRemoteOption(words).host !== undefined) return words;
  // Pass an unknown command on to the agent's binary, which may be another version with more commands.
  const placement = commandsOf(program).find((entry) => entry.name === name)?.remote ?? "server";
  const place = typeof placement === "function" ? placement(args) : placement;
  if (place === "local" || (typeof place === "object" && place.findsSystemNode)) return words;
  if (typeof place === "object") throw new CellError("FAILED_PRECONDITION", refusalForRoot(name, owner));
  if (name === "up") await new HostShell().run(`systemctl start ${UNIT}${AWAIT_AGENT}`);
  return await runInSession(THIS_MACHINE, place === "option" ? "client" : place, words);
}

/** Why root cannot run the command `name`, and what to run instead. `owner` is the id of the agent's user. */
export function refusalForRoot(name: string, owner: number): string {
  if (name === NUCLEUS || name === "worker") {
    return `systemd runs the agent of this machine. Start it with: sudo systemctl start ${UNIT}`;
  }
  return `this command has to run as the agent's user: ${sudoCommand(owner, AGENT_HOME, `${name} ...`)}`;
}

function become(command: string[], env: NodeJS.ProcessEnv): never {
  return execute({ command, env, ignoredSignals: [], heldSignals: [] });
}

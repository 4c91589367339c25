/**
 * Every command runs sudo as `SUDO`, and `Ssh.untilGreeting` answers its prompts. Nothing else is sent before the
 * greeting: sudo would try it as a further password, and sudo-rs before 0.2.7 reads beyond the password's line.
 */
import { isatty } from "node:tty";
import { CellError, withReason } from "../../lib/base/mod.ts";
import { STDERR, STDIN } from "../terminal/tty.ts";

/**
 * In the command of an `Ssh`, this sets the prompt of `SUDO` to a random text. If a key forces another command, only the
 * login's environment has that text, and every version of Cell drops it when it switches to the agent's user.
 */
export const SET_SUDO_PROMPT = "cell_prompt=";
/** The prefix that runs a command as root, after `SET_SUDO_PROMPT`. */
export const SUDO = 'sudo -S -p "$cell_prompt"';
/**
 * The text on stderr after which no prompt is answered. It precedes any program of the agent's user, who could otherwise
 * find the prompt in the list of processes, print it, read the password and become root.
 */
export const SUDO_END = "cell-sudo-end";

/** Reads a line without echo from the terminal at descriptor `$1`. `readUnseen` would take stdin from the command. */
const ASK = `exec <&$1; modes=$(stty -g); trap 'stty "$modes"; echo >&2' EXIT; trap 'exit 1' HUP INT QUIT TERM
stty -echo; printf %s "$0" >&2; IFS= read -r line && printf %s "$line"`;

const passwords = new Map<string, string>();

/**
 * Returns the password for sudo on `host`. Asks at the terminal the first time, and again if it `wasRefused`. Throws
 * PERMISSION_DENIED without a terminal, and CANCELLED.
 */
export async function sudoPassword(host: string, wasRefused: boolean): Promise<string> {
  if (wasRefused || !passwords.has(host)) passwords.set(host, await ask(host));
  return passwords.get(host)!;
}

async function ask(host: string): Promise<string> {
  const terminal = [STDIN, STDERR].find(isatty);
  if (terminal === undefined) {
    const advice = "Use a terminal, or log in as root, or add `USER ALL=(root) NOPASSWD: ALL` there with visudo";
    const error = new CellError("PERMISSION_DENIED", `on ${host}: sudo needs a password. ${advice}`);
    throw withReason(error, { kind: "no-terminal" });
  }
  const shell = Bun.spawn(["/bin/sh", "-ec", ASK, `Password for sudo on ${host}: `, String(terminal)], {
    env: process.env,
    stdio: ["inherit", "pipe", "inherit"],
  });
  process.on("exit", () => shell.kill());
  const password = await shell.stdout.text();
  if (await shell.exited !== 0) throw new CellError("CANCELLED", "no password was given");
  return password;
}

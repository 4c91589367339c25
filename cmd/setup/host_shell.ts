import { CellError, shellText } from "../../lib/base/mod.ts";
import { shareConnection, Ssh, THIS_MACHINE } from "../remote/ssh.ts";
import { SET_SUDO_PROMPT, SUDO, SUDO_END } from "../remote/sudo_password.ts";

/**
 * The fixed command that the host's login shell runs. It reads the script from the first line of stdin, and leaves the
 * rest of stdin as the script's input.
 */
const COMMAND = `exec /bin/sh -c '${SET_SUDO_PROMPT}; IFS= read -r line && eval "$(printf %b "$line")"'`;
/** Separates the output of a script from that of the login. */
const MARKER = "--- cell script ---";
/** The marker alone does not end the prompts in time, because stderr can overtake stdout. */
const BEGIN = `echo ${SUDO_END} >&2; echo ${MARKER}`;
const PREAMBLE = "set -eu; umask 022; cd /; export PATH=$PATH:/usr/local/bin:/usr/sbin:/sbin";

/** Runs shell scripts on a host, all over one connection. A script ends at its first failed command. */
export class HostShell {
  /** `host` must have been validated by `checkedHost`. */
  constructor(readonly host: string = THIS_MACHINE, private readonly sshOptions: readonly string[] = []) {}

  /** Returns a shell on the same host whose logins have further options of ssh. */
  withSshOptions(options: readonly string[]): HostShell {
    return new HostShell(this.host, options);
  }

  /** Runs `script` with `input` as its stdin, and returns its stdout. Throws its last line of stderr if it fails. */
  run(script: string, input?: Uint8Array): Promise<string> {
    return this.#execute(`${BEGIN}\n${script}`, input);
  }

  /**
   * Like `run`, but as root: through sudo, unless root has logged in. Asks once at the terminal if sudo needs a
   * password.
   */
  runAsRoot(script: string, input?: Uint8Array): Promise<string> {
    const lines = [
      `script=${shellText(`${PREAMBLE}; ${BEGIN}\n${script}`, "sh")}`,
      `[ "$(id -u)" != 0 ] || exec /bin/sh -c "$script"`,
      `command -v sudo >/dev/null || { echo "$(id -un) is not root, and there is no sudo. Log in as root" >&2; exit 1; }`,
      `exec ${SUDO} /bin/sh -c "$script"`,
    ];
    return this.#execute(lines.join("\n"), input);
  }

  /** Runs a script that prints `MARKER` when it is ready for its input. */
  async #execute(script: string, input: Uint8Array = new Uint8Array()): Promise<string> {
    await shareConnection(this.host);
    const ssh = new Ssh(this.host, COMMAND, this.sshOptions);
    ssh.send(`${PREAMBLE}; ${script.replaceAll("\\", "\\\\").replaceAll("\n", "\\n")}\n`);
    const stdout = await ssh.untilGreeting(`${MARKER}\n`);
    ssh.send(input, { isLast: true });
    const output = Buffer.concat(await Array.fromAsync(stdout)).toString();
    if (await ssh.process.exited === 0) return output;
    const { code, message } = await ssh.failure();
    throw new CellError(code, message.replace(/^reaching/, "on"));
  }
}

import { CellError } from "../../lib/base/mod.ts";
import { Ssh, THIS_MACHINE } from "../remote/ssh.ts";
import { askUnseen } from "../terminal/unseen_input.ts";

/**
 * The fixed command that the host's login shell runs. It reads the script from the first line of stdin, and leaves the
 * rest of stdin as the script's input.
 */
const COMMAND = `exec /bin/sh -c 'IFS= read -r line && eval "$(printf %b "$line")"'`;
/** Separates the output of a script from that of the login. */
const MARKER = "--- cell script ---";
const PREAMBLE = "set -eu; umask 022; cd /; export PATH=$PATH:/usr/local/bin:/usr/sbin:/sbin";
const NEEDS_PASSWORD = "sudo needs a password";

/** Quotes `text` as a single shell word. */
export function quote(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}

/** Runs shell scripts on a host, each in a login of its own. A script ends at its first failed command. */
export class HostShell {
  #password: string | undefined;

  /** `host` must have been validated by `checkedHost`. */
  constructor(readonly host: string = THIS_MACHINE, private readonly sshOptions: readonly string[] = []) {}

  /** Returns a shell on the same host whose logins have further options of ssh. */
  withSshOptions(options: readonly string[]): HostShell {
    const shell = new HostShell(this.host, options);
    shell.#password = this.#password;
    return shell;
  }

  /** Runs `script` with `input` as its stdin, and returns its stdout. Throws its last line of stderr if it fails. */
  async run(script: string, input: Uint8Array = new Uint8Array()): Promise<string> {
    const ssh = new Ssh(this.host, COMMAND, this.sshOptions);
    const { stdin, stdout, exited } = ssh.process;
    const line = `${PREAMBLE}; echo ${MARKER}\n${script}`.replaceAll("\\", "\\\\").replaceAll("\n", "\\n");
    const send = async (): Promise<unknown> =>
      await Promise.all([stdin.write(Buffer.concat([Buffer.from(`${line}\n`), input])), stdin.end()]);
    // A write fails only if the script has ended, and its exit code tells how.
    void Promise.allSettled([send()]);
    const [, output] = (await new Response(stdout).text()).split(`${MARKER}\n`);
    if (await exited === 0 && output !== undefined) return output;
    const failure = await ssh.failure();
    throw output === undefined ? failure : new CellError(failure.code, failure.message.replace(/^reaching/, "on"));
  }

  /**
   * Like `run`, but as root: through sudo, unless root has logged in. Asks once at the terminal if sudo needs a
   * password.
   */
  async runAsRoot(script: string, input: Uint8Array = new Uint8Array()): Promise<string> {
    const assignment = `script=${quote(`${PREAMBLE}\n${script}`)}`;
    if (this.#password !== undefined) {
      const lines = Buffer.concat([Buffer.from(`${this.#password}\n`), input]);
      return await this.run(`${assignment}; exec sudo -k -S -p '' /bin/sh -c "$script"`, lines);
    }
    const lines = [
      assignment,
      `[ "$(id -u)" != 0 ] || exec /bin/sh -c "$script"`,
      `command -v sudo >/dev/null || { echo "$(id -un) is not root, and there is no sudo. Log in as root" >&2; exit 1; }`,
      `if sudo -n true </dev/null; then exec sudo -n /bin/sh -c "$script"; else printf '${NEEDS_PASSWORD}'; fi`,
    ];
    const output = await this.run(lines.join("\n"), input);
    if (output !== NEEDS_PASSWORD) return output;
    if (!process.stdin.isTTY) {
      throw new CellError("PERMISSION_DENIED", `on ${this.host}: ${NEEDS_PASSWORD}. Use a terminal, or log in as root`);
    }
    this.#password = await askUnseen(`Password for sudo on ${this.host}: `, "no password was given");
    // Check the password first. After a wrong password, sudo would try the lines of the input as passwords.
    if (input.length > 0) await this.runAsRoot("true");
    return await this.runAsRoot(script, input);
  }
}

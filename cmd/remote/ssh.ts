import { answerWithin, CellError, KIB, SECOND } from "../../lib/base/mod.ts";

/** The number of trailing characters of ssh's stderr that are kept. */
const STDERR_CHARACTERS_MAX = 4 * KIB;
/**
 * The maximum wait for stderr to close. A connection master or a ProxyCommand may keep it open after ssh has exited.
 */
const STDERR_MS_MAX = 3 * SECOND;
/** The exit code of ssh for its own failures. */
const SSH_FAILED = 255;

/** The ssh options. They override settings in `~/.ssh/config` that are meant for logins, and detect a lost host. */
const OPTIONS = ["-T", "-a", "-x", "-oRemoteCommand=none", "-oClearAllForwardings=yes", "-oServerAliveInterval=15"];

/** A pseudo-host that runs the command locally, without ssh. No real host has a space in its name. */
export const THIS_MACHINE = "this machine";

/** The system's ssh, running one command on a host. It asks for passphrases at the terminal, and ends with this process. */
export class Ssh {
  readonly process: Bun.Subprocess<"pipe", "pipe", "pipe">;
  readonly #stderrRead: Promise<void>;
  #stderr = "";

  /**
   * The login shell of `host` runs `command`, so it must contain no user input. `options` override the usual options of
   * ssh. Throws FAILED_PRECONDITION without ssh.
   */
  constructor(readonly host: string, command: string, options: readonly string[] = []) {
    // Make ssh ignore SIGINT and SIGQUIT. Ctrl-C signals the whole process group, and the connection must stay open for
    // the command's last output.
    const shielded = ["/bin/sh", "-c", `trap '' INT QUIT; exec "$@"`, "sh"];
    this.process = Bun.spawn([...shielded, ...shellOf(host, options), command], {
      env: process.env,
      // The command may switch to the agent's user, who must not be able to inject input into root's terminal.
      detached: host === THIS_MACHINE,
      stdio: ["pipe", "pipe", "pipe"],
    });
    process.on("exit", () => this.process.kill());
    this.#stderrRead = this.#readStderr();
  }

  /** Waits for ssh to exit, and returns a one-line error with the reason. */
  async failure(): Promise<CellError> {
    const exitCode = await this.process.exited;
    await answerWithin(this.#stderrRead, STDERR_MS_MAX);
    const lines = this.#stderr.split(/[\r\n]+/).filter((line) => line.trim() !== "");
    const line = lines.findLast((one) => /^error: |^Received disconnect/.test(one)) ?? lines.at(-1);
    const reason = line?.replace(/^(error: ([A-Z_]+: )?|ssh: )/, "") ?? `ssh ended with exit code ${exitCode}`;
    const isRefused = /Permission denied|PERMISSION_DENIED|Host key verification|authentication failures/.test(
      line ?? "",
    );
    const code = isRefused ? "PERMISSION_DENIED" : exitCode === SSH_FAILED ? "UNAVAILABLE" : "FAILED_PRECONDITION";
    return new CellError(code, `reaching ${this.host}: ${reason}`, { retryable: false });
  }

  async #readStderr(): Promise<void> {
    const decoder = new TextDecoder();
    for await (const chunk of this.process.stderr) {
      this.#stderr = (this.#stderr + decoder.decode(chunk, { stream: true })).slice(-STDERR_CHARACTERS_MAX);
    }
  }
}

/**
 * The last arguments of ssh, which name `host`. ssh would look up `host:2222` and `[::1]` as names, and it refuses an
 * IPv6 address in a URL.
 */
export function destinationOf(host: string): string[] {
  const [, user = "", address, port] = /^(?:ssh:\/\/)?([^:/]+@)?\[([^\]]+)\](?::(\d+))?$/.exec(host) ??
    /^([^:/]+@)?([^:/@]+):(\d+)$/.exec(host) ?? [];
  return [...port === undefined ? [] : ["-p", port], "--", address === undefined ? host : user + address];
}

function shellOf(host: string, options: readonly string[]): string[] {
  if (host === THIS_MACHINE) return ["/bin/sh", "-c"];
  const ssh = Bun.which("ssh");
  if (ssh === null) {
    throw new CellError("FAILED_PRECONDITION", `reaching ${host}: there is no ssh in PATH. Install OpenSSH's client`);
  }
  return [ssh, ...options, ...OPTIONS, ...destinationOf(host)];
}

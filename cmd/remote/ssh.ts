import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { amended, answerWithin, CellError, MIB, SECOND } from "../../lib/base/mod.ts";
import { exitOnUnhandledSignals } from "../process/signal_relay.ts";
import { LoginOutput } from "./login_output.ts";
import { GREETING } from "./protocol.ts";
import { SET_SUDO_PROMPT, sudoPassword } from "./sudo_password.ts";

/** The maximum amount of output from login scripts before the greeting. */
const NOISE_BYTES_MAX = 1 * MIB;
/**
 * The maximum wait for stderr to close. A connection master or a ProxyCommand may keep it open after ssh has exited.
 */
const STDERR_MS_MAX = 3 * SECOND;
/** The exit code of ssh for its own failures. */
const SSH_FAILED = 255;
/** Cell cannot give sudo a terminal, which would alter the bytes of the connection. */
const REQUIRETTY_ADVICE = ". Log in as root, or add `Defaults:USER !requiretty` there with visudo";

/** The ssh options. They override settings in `~/.ssh/config` that are meant for logins, and detect a lost host. */
const OPTIONS = ["-T", "-a", "-x", "-oRemoteCommand=none", "-oClearAllForwardings=yes", "-oServerAliveInterval=15"];

/** A pseudo-host that runs the command locally, without ssh. No real host has a space in its name. */
export const THIS_MACHINE = "this machine";

/**
 * The command that keeps a shared connection open until its stdin ends. It greets like `cell ssh-server`, which a key
 * may force in its place.
 */
const MASTER_COMMAND = `exec /bin/sh -c 'printf "${GREETING.replaceAll("\0", "\\0")}"; exec cat'`;
/** Matches a folder that is short enough for a socket, and has no character that ssh expands. */
const SOCKET_FOLDER = /^[\w./-]{1,60}$/;

/** The shared connections, by host. */
const masters = new Map<string, { readonly ssh: Ssh; readonly pathOption: string }>();

/**
 * Logs in at `host`, unless the user has a connection master there. Each later `Ssh` of this process uses that
 * connection. ControlPersist is off, because it outlives a killed process and hides the stderr of a ProxyCommand.
 */
export async function shareConnection(host: string): Promise<void> {
  if (host === THIS_MACHINE || masters.has(host)) return;
  if (Bun.spawnSync(shellOf(host, ["-O", "check"]), { env: process.env }).success) return;
  exitOnUnhandledSignals();
  const folder = mkdtempSync(`${SOCKET_FOLDER.test(tmpdir()) ? tmpdir() : "/tmp"}/cell-ssh-`);
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  const pathOption = `-oControlPath=${folder}/s`;
  const ssh = new Ssh(host, MASTER_COMMAND, [pathOption, "-oControlMaster=yes", "-oControlPersist=no"]);
  await ssh.untilGreeting(GREETING);
  masters.set(host, { ssh, pathOption });
}

/** The system's ssh, running one command on a host. It asks for passphrases at the terminal, and ends with this process. */
export class Ssh {
  readonly process: Bun.Subprocess<"pipe", "pipe", "pipe">;
  readonly #stderrRead: Promise<void>;
  readonly #output: LoginOutput;
  #onSudoPrompt: (() => void) | undefined;

  /**
   * The login shell of `host` runs `command`, so it must contain no user input. `options` override the usual options of
   * ssh. Throws FAILED_PRECONDITION without ssh.
   */
  constructor(readonly host: string, command: string, options: readonly string[] = []) {
    // Make ssh ignore SIGINT and SIGQUIT. Ctrl-C signals the whole process group, and the connection must stay open for
    // the command's last output.
    const shielded = ["/bin/sh", "-c", `trap '' INT QUIT; exec "$@"`, "sh"];
    const prompt = `cell-sudo-${crypto.randomUUID()}:`;
    const sent = command.replace(SET_SUDO_PROMPT, SET_SUDO_PROMPT + prompt);
    this.process = Bun.spawn([...shielded, ...shellOf(host, options), sent], {
      env: process.env,
      // The command may switch to the agent's user, who must not be able to inject input into root's terminal.
      detached: host === THIS_MACHINE,
      stdio: ["pipe", "pipe", "pipe"],
    });
    const kill = (): void => this.process.kill();
    process.on("exit", kill);
    void this.process.exited.then(() => process.off("exit", kill));
    this.#output = new LoginOutput(host, prompt);
    this.#stderrRead = this.#readStderr();
  }

  /**
   * Waits until the command prints `greeting`, and returns the rest of its stdout. Meanwhile it shows the login's output
   * and gives sudo its password, unless ssh logs in as `userWithoutSudo`. Throws a one-line error.
   */
  async untilGreeting(
    greeting: string,
    { userWithoutSudo }: { userWithoutSudo?: string } = {},
  ): Promise<AsyncIterable<Uint8Array>> {
    const unanswered = Promise.withResolvers<never>();
    let prompts = 0;
    const answer = async (): Promise<void> => {
      if (userWithoutSudo !== undefined && loginUserOf(this.host) === userWithoutSudo) {
        const reason = `the login asks for a sudo password, but the user ${userWithoutSudo} needs none`;
        throw new CellError("PERMISSION_DENIED", `reaching ${this.host}: ${reason}. Check that user's login scripts`);
      }
      this.send(`${await sudoPassword(this.host, prompts++ > 0)}\n`);
    };
    this.#onSudoPrompt = () => void answer().catch(unanswered.reject);
    try {
      return await Promise.race([this.#skipTo(greeting), unanswered.promise]);
    } finally {
      this.#output.end();
    }
  }

  /** Writes to the command's stdin, and closes it if `isLast`. */
  send(data: string | Uint8Array, { isLast = false } = {}): void {
    const { stdin } = this.process;
    const write = async (): Promise<unknown> =>
      await Promise.all([stdin.write(data), isLast ? stdin.end() : stdin.flush()]);
    // A write fails only if the command has ended, and its exit code tells how.
    void Promise.allSettled([write()]);
  }

  /** Waits for ssh to exit, and returns a one-line error with the reason. `cause` precedes the host's own words. */
  async failure(cause?: string): Promise<CellError> {
    const exitCode = await this.process.exited;
    await answerWithin(this.#stderrRead, STDERR_MS_MAX);
    // Only the master learns why a shared connection was lost.
    const master = exitCode === SSH_FAILED ? masters.get(this.host)?.ssh : undefined;
    const line = this.#output.reason() ?? (master && master.#output.reason());
    const words = line?.replace(/^(error: ([A-Z_]+: )?|ssh: )/, "");
    const reason = [cause ?? [], words ?? []].flat().join(": ") || `ssh ended with exit code ${exitCode}`;
    const others = this.#output.end(line);
    const context = others.length === 0 ? "" : ` (the login also said: ${others.join(" ")})`;
    const advice = line?.includes("must have a tty to run sudo") ? REQUIRETTY_ADVICE : "";
    const isRefused = /Permission denied|PERMISSION_DENIED|Host key verification|authentication failures/.test(
      line ?? "",
    );
    const code = isRefused ? "PERMISSION_DENIED" : exitCode === SSH_FAILED ? "UNAVAILABLE" : "FAILED_PRECONDITION";
    return new CellError(code, `reaching ${this.host}: ${reason}${context}${advice}`, { retryable: false });
  }

  async #skipTo(greeting: string): Promise<AsyncIterable<Uint8Array>> {
    const chunks = this.process.stdout.values();
    let printed = Buffer.alloc(0);
    while (printed.length <= NOISE_BYTES_MAX) {
      const { done, value } = await chunks.next();
      if (done) throw await this.#loginFailure();
      const start = printed.length;
      printed = Buffer.concat([printed, value]);
      const index = printed.indexOf(greeting);
      if (index < 0 && printed.includes(GREETING)) {
        throw new CellError(
          "FAILED_PRECONDITION",
          `reaching ${this.host}: this ssh key gets no shell. Use another key`,
        );
      }
      this.#output.add("stdout", printed.subarray(start, index < 0 ? undefined : index).toString());
      if (index >= 0) return prepended(printed.subarray(index + greeting.length), chunks);
    }
    const reason = "its login prints over 1 MiB, and does not start cell";
    throw new CellError("FAILED_PRECONDITION", `reaching ${this.host}: ${reason}`);
  }

  async #loginFailure(): Promise<CellError> {
    const exitCode = await this.process.exited;
    const error = await this.failure(exitCode === 0 ? "its login ran another command than cell" : undefined);
    if (exitCode !== SSH_FAILED) return error;
    const login = destinationOf(this.host).filter((word) => word !== "--").join(" ");
    return amended(error, {
      message: `${error.message.replace(/\.$/, "")}. Get this login to work first: ssh ${login}`,
    });
  }

  async #readStderr(): Promise<void> {
    const decoder = new TextDecoder();
    for await (const chunk of this.process.stderr) {
      this.#output.add("stderr", decoder.decode(chunk, { stream: true }));
      if (this.#output.takeSudoPrompt()) this.#onSudoPrompt?.();
    }
  }
}

async function* prepended(first: Uint8Array, rest: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  if (first.length > 0) yield first;
  yield* rest;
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

/** The user as whom ssh logs in at `host`, by its configuration. Connects to nothing. */
function loginUserOf(host: string): string | undefined {
  if (host === THIS_MACHINE) return undefined;
  return /^user (.*)/m.exec(Bun.spawnSync(shellOf(host, ["-G"]), { env: process.env }).stdout.toString())?.[1];
}

function shellOf(host: string, options: readonly string[]): string[] {
  if (host === THIS_MACHINE) return ["/bin/sh", "-c"];
  const ssh = Bun.which("ssh");
  if (ssh === null) {
    throw new CellError("FAILED_PRECONDITION", `reaching ${host}: there is no ssh in PATH. Install OpenSSH's client`);
  }
  const master = masters.get(host);
  // ssh takes the first value of each option.
  return [
    ssh,
    ...master ? [master.pathOption, "-oControlMaster=no"] : [],
    ...options,
    ...OPTIONS,
    ...destinationOf(host),
  ];
}

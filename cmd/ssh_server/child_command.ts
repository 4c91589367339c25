import { closeSync, createWriteStream } from "node:fs";
import { PassThrough } from "node:stream";
import { pipeline } from "node:stream/promises";
import { answerWithin, SECOND, succeeds } from "../../lib/base/mod.ts";
import { makePipe, TreeWatcher } from "../../lib/host/sys/mod.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { FORWARDED_VARIABLES, type RunOutput, type RunRequest } from "../remote/protocol.ts";

/** The grace period for a command to exit after SIGHUP. */
const HANG_UP_MS_MAX = 5 * SECOND;
/** The number of output chunks queued for the client at which the command is paused. */
const QUEUED_PIECES_MAX = 64;

/** A command that the server runs for its client. Each standard stream is a terminal or a pipe, as it is on the client. */
export class ChildCommand {
  readonly #child: Bun.Subprocess;
  readonly #output = new PassThrough({ objectMode: true, highWaterMark: QUEUED_PIECES_MAX });
  #isStopped = false;

  constructor({ words, env, terminals, columns, rows }: RunRequest, input: AsyncIterable<Uint8Array>) {
    const pipes = [0, 1, 2].filter((fd) => !terminals.includes(fd)).map((fd) => ({ fd, ...makePipe() }));
    const childEnds = pipes.map(({ fd, readFd, writeFd }) => fd === 0 ? readFd : writeFd);
    // The runtime attaches all three streams to a terminal, so a shell redirects the piped ones. The user's words are
    // passed as arguments, not as shell code.
    const moves = pipes.map(({ fd }, index) => `${fd}>&${3 + index} ${3 + index}>&-`).join(" ");
    const forwarded = FORWARDED_VARIABLES.map((name) => [name, env.find((one) => one.name === name)?.value]);
    const zone = env.find(({ name }) => name === "TZ")?.value ?? process.env["TZ"];
    const terminalClosed = Promise.withResolvers<void>();
    const terminal: Bun.TerminalOptions = {
      cols: columns,
      rows,
      data: (_, bytes) => this.#show({ fd: terminals.includes(1) ? 1 : 2, bytes: Uint8Array.from(bytes) }),
      exit: () => terminalClosed.resolve(),
    };
    this.#child = Bun.spawn(["/bin/sh", "-c", `exec "$@" ${moves}`, "sh", ...selfCommand(...words)], {
      env: { ...process.env, ...Object.fromEntries(forwarded), TZ: zone },
      stdio: ["ignore", "ignore", "ignore", ...childEnds],
      // The child leads its own process group, whether it gets a terminal or is detached.
      ...terminals.length > 0 ? { terminal } : { detached: true },
    });
    for (const fd of childEnds) closeSync(fd);
    new TreeWatcher().addGroup(this.#child.pid);
    // A command need not read all of its input.
    void Promise.allSettled([this.#feed(input, pipes.find(({ fd }) => fd === 0)?.writeFd)]);
    const copies = pipes.filter(({ fd }) => fd > 0).map(({ fd, readFd }) => this.#copy(fd, readFd));
    Promise.all([this.#child.exited, ...copies, terminals.length > 0 && terminalClosed.promise]).then(
      ([exitCode]) => this.#output.end({ fd: 1, bytes: new Uint8Array(), exitCode }),
      (error: Error) => this.#output.destroy(error),
    );
  }

  /** The output of the command, and then its exit code. */
  async *output(): AsyncGenerator<RunOutput> {
    yield* this.#output;
  }

  /** Signals the command's process group, unless that has ended. */
  signal(name: NodeJS.Signals): void {
    succeeds(() => process.kill(-this.#child.pid, name));
  }

  resize(columns: number, rows: number): void {
    this.#child.terminal?.resize(columns, rows);
  }

  /**
   * Sends SIGHUP to the command and waits briefly. The watcher kills any remaining processes when this process exits.
   */
  async hangUp(): Promise<void> {
    this.signal("SIGHUP");
    this.signal("SIGCONT");
    await answerWithin(this.#child.exited, HANG_UP_MS_MAX);
  }

  async #feed(input: AsyncIterable<Uint8Array>, pipeFd: number | undefined): Promise<void> {
    if (pipeFd !== undefined) return await pipeline(input, createWriteStream("", { fd: pipeFd }));
    for await (const keys of input) this.#child.terminal!.write(keys);
  }

  async #copy(fd: number, pipeFd: number): Promise<void> {
    for await (const bytes of Bun.file(pipeFd).stream()) {
      await new Promise((resolve) => this.#output.write({ fd, bytes }, resolve));
    }
  }

  /**
   * Queues terminal output for the client. The runtime cannot pause reading a terminal, so the command is suspended
   * until a slow client catches up.
   */
  #show(piece: RunOutput): void {
    if (this.#output.write(piece) || this.#isStopped) return;
    this.#isStopped = true;
    this.signal("SIGSTOP");
    this.#output.once("drain", () => {
      this.#isStopped = false;
      this.signal("SIGCONT");
    });
  }
}

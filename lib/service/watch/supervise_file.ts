import { EventQueue, logFailure, SECOND } from "../../base/mod.ts";
import { assertUserServiceName, type Claim, claimName } from "../../host/home/mod.ts";
import { expansionFileOf, isExpansionFile } from "../../schema/typescript/mod.ts";
import { readSourceSchema, resolveSourceFile, scanImports } from "../loader/mod.ts";
import { FileWatcher } from "./file_watcher.ts";

/** How long calls in flight may delay a restart. A developer should not have to wait for an endless stream. */
const DRAIN_MS_MAX = 3 * SECOND;
/** The child's descriptor of the name lock: the first after stdin, stdout and stderr. */
const LOCK_FD = 3;
/** The child's descriptor of a pipe that closes when this process exits in any way. */
const PARENT_FD = 4;
/** A shell's exit code for a process that a signal killed is this plus the signal's number. */
const SIGNAL_EXIT_BASE = 128;
const SIGNAL_NUMBERS = { SIGINT: 2, SIGTERM: 15 } as const;

/** The options of `superviseFile`. */
export interface SuperviseOptions {
  /** The service's name, held until the end. */
  name: string;
  /** The command that serves the file. FILE NAME LOCK_FD PARENT_FD ARG... are appended. */
  serveCommand: readonly string[];
  /** The command that calls `cacheSchema`. FILE NAME are appended. */
  schemaCommand: readonly string[];
  /** Brings the declarations of macros up to date. */
  expand: (path: string) => Promise<unknown>;
  /** Arguments of a script. */
  args: readonly string[];
  log: (line: string) => void;
  /** Called with each error in the file. */
  report: (error: unknown) => void;
}

/** Serves a file, starting again on every change, until SIGTERM or SIGINT. Resolves to the exit code. */
export async function superviseFile(file: string, options: SuperviseOptions): Promise<number> {
  assertUserServiceName(options.name);
  const claim = await claimName(options.name);
  try {
    return await new Supervisor(file, options, claim).run();
  } finally {
    claim.release();
  }
}

type Event = "change" | "exit" | keyof typeof SIGNAL_NUMBERS;

class Supervisor {
  readonly #events = new EventQueue<Event>();
  #child: Bun.Subprocess | undefined;

  constructor(
    private readonly file: string,
    private readonly options: SuperviseOptions,
    private readonly claim: Claim,
  ) {}

  async run(): Promise<number> {
    const { name, log } = this.options;
    using watcher = new FileWatcher(() => this.#emit("change"), (line) => log(`${name}: ${line}`));
    const onTerminate = (): void => this.#emit("SIGTERM");
    const onInterrupt = (): void => this.#emit("SIGINT");
    process.on("SIGTERM", onTerminate).on("SIGINT", onInterrupt);
    try {
      // Watch before the first start, so that fixing a broken first version also triggers a restart.
      watcher.watch([this.file]);
      await this.#renew(watcher);
      for (;;) {
        const event = await this.#events.next();
        if (event === "exit") this.#reportExit();
        else if (event === "change") {
          log(`${name}: changed`);
          await this.#renew(watcher);
        } else return await this.#stop(event);
      }
    } finally {
      process.off("SIGTERM", onTerminate).off("SIGINT", onInterrupt);
    }
  }

  /** Restarts the service with the current files, unless they have an error. */
  async #renew(watcher: FileWatcher): Promise<void> {
    // Clear the last error, so that callers wait for the restart instead of failing.
    this.#tellCallers(undefined);
    if (await this.#tryChange(watcher)) {
      await this.#drain();
      this.#start();
    } else if (this.#child === undefined) {
      this.#tellCallers("its file has a mistake");
    } else {
      this.options.log(`${this.options.name}: the code before the change goes on serving`);
    }
  }

  /** Writes into the lock file why the service is down until the next change. Undefined clears the reason. */
  #tellCallers(why: string | undefined): void {
    const { name, log } = this.options;
    logFailure(log, `warn: callers of ${name} are not told that it waits`, () => this.claim.setBroken(why));
  }

  /** Reads the schema of the current files. Reports any error and returns false. */
  async #tryChange(watcher: FileWatcher): Promise<boolean> {
    const { name, schemaCommand, report } = this.options;
    try {
      const path = resolveSourceFile(this.file);
      // Until the types can be read, also watch the scanned imports, since one of them may have the error or be
      // missing.
      const { files: found, missing } = scanImports(path);
      watcher.add([...found, ...missing]);
      await this.#expand(path, found, watcher);
      const { files } = await readSourceSchema(path, name, schemaCommand);
      watcher.watch([...scanImports(path).files, ...files]);
      return true;
    } catch (error) {
      report(error);
      return false;
    }
  }

  /**
   * Expands macros without treating the written declarations as a change. Later writes by `cell expand` do count, even
   * after a failure.
   */
  async #expand(path: string, sources: Iterable<string>, watcher: FileWatcher): Promise<void> {
    watcher.drop(isExpansionFile);
    try {
      await this.options.expand(path);
    } finally {
      watcher.add([...sources].flatMap((source) => expansionFileOf(source) ?? []));
    }
  }

  #start(): void {
    const { serveCommand, name, args } = this.options;
    const child = Bun.spawn([...serveCommand, this.file, name, String(LOCK_FD), String(PARENT_FD), ...args], {
      env: process.env,
      stdio: ["inherit", "inherit", "inherit", this.claim.lockFd, "pipe"],
      onExit: () => {
        if (this.#child === child) this.#emit("exit");
      },
    });
    this.#child = child;
  }

  /** Drains the child, and kills it after `DRAIN_MS_MAX`. */
  async #drain(): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    child.kill("SIGTERM");
    const timer = setTimeout(() => child.kill("SIGKILL"), DRAIN_MS_MAX);
    await child.exited;
    clearTimeout(timer);
  }

  #reportExit(): void {
    const child = this.#child;
    // Ignore the exit if a new child has already replaced the one that ended.
    if (child === undefined || (child.exitCode === null && child.signalCode === null)) return;
    this.#child = undefined;
    const how = child.signalCode === null ? `with exit code ${child.exitCode}` : `by ${child.signalCode}`;
    this.#tellCallers(`it ended ${how}`);
    this.options.log(`${this.options.name}: ended ${how}; waiting for a change`);
  }

  /**
   * Lets the child drain, and returns its exit code. A second signal ends both at once. The child ignores the
   * terminal's Ctrl-C, and obeys only the SIGTERM from here.
   */
  async #stop(signal: keyof typeof SIGNAL_NUMBERS): Promise<number> {
    const child = this.#child;
    if (child === undefined) return SIGNAL_EXIT_BASE + SIGNAL_NUMBERS[signal];
    this.#child = undefined;
    child.kill("SIGTERM");
    const ended = child.exited.then(() => "ended" as const);
    for (;;) {
      const event = await Promise.race([ended, this.#events.next()]);
      if (event === "ended") return child.exitCode ?? SIGNAL_EXIT_BASE + SIGNAL_NUMBERS[signal];
      if (event === "SIGTERM" || event === "SIGINT") child.kill("SIGKILL");
    }
  }

  #emit(event: Event): void {
    // Changes that pile up while one is handled are one change.
    if (event === "change" && this.#events.has("change")) return;
    this.#events.push(event);
  }
}

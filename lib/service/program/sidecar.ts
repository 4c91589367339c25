import { answerWithin, CellError, holdsWithin, MINUTE, SECOND, toCellError } from "../../base/mod.ts";
import { socketsOf, tcpListeners } from "../../host/sys/mod.ts";
import type { Container } from "../../image/container/mod.ts";
import { type ChildOptions, ChildProgram } from "./child_program.ts";
import { CRASHES_MAX, type ImageSettings, type SidecarImage, type SidecarReport } from "../proxy_protocol/mod.ts";

/** The pause before a restart. It doubles until a run lasts longer than `max`. */
const PAUSE_MS = { min: 1 * SECOND, max: 1 * MINUTE };
/** The pause before a restart while the program starts. It does not grow, because the start waits for the sidecar. */
const EARLY_PAUSE_MS = 2 * SECOND;

/** The options of `startWithSidecars`. */
export interface SidecarsOptions {
  readonly written: NonNullable<ImageSettings["sidecars"]>;
  readonly ofProgram: ChildOptions;
  /** A sidecar counts as started after running for this long. */
  readonly settleMs: number;
  /** See `ProgramOptions.lastChance`. */
  readonly lastChance: AbortSignal | undefined;
  log(line: string): void;
}

/**
 * Starts the sidecars of a program, and resolves when they run and the program is `ready`. An image starts at once,
 * because it may serve the port at which the program counts as ready. A command waits for the program, since it often
 * needs the files and tables of the first start. Throws like `ready` and `Sidecar.start`.
 */
export async function startWithSidecars(ready: Promise<void>, options: SidecarsOptions): Promise<Sidecar[]> {
  const { written, ofProgram, settleMs, lastChance, log } = options;
  let isReady = false;
  // An image may end for lack of the program's files. A failed start would kill the first setup that makes them.
  const isEarly = (): boolean => !isReady && !isListening(ofProgram.tree);
  const starts = Object.entries(written).map(async ([name, one]) => {
    const sidecar = new Sidecar(name, one, ofProgram, log);
    lastChance?.addEventListener("abort", () => sidecar.askToStop());
    await ("image" in one ? sidecar.start(settleMs, isEarly) : ready.then(() => sidecar.start(settleMs)));
    return sidecar;
  });
  const [sidecars] = await Promise.all([Promise.all(starts), ready.then(() => isReady = true)]);
  return sidecars;
}

/** Whether a process of the instance listens at a port. A server does so only after its first setup. */
function isListening(tree: ChildOptions["tree"]): boolean {
  const sockets = new Set(tree.descendants().flatMap(({ pid }) => socketsOf(pid)));
  return tcpListeners().some(({ inode }) => sockets.has(inode));
}

/**
 * A command or an image of `[cell] sidecars`. A data folder has one owner, so programs that share files have to be one
 * service. A sidecar restarts alone, because many queue workers exit regularly, and the site should stay up meanwhile.
 */
export class Sidecar {
  readonly #container: Container;
  #child: ChildProgram | undefined;
  #isStopping = false;
  #startedAtMs = 0;
  #crashes: { readonly atMs: number; readonly upMs: number | null; readonly how: string }[] = [];

  /** `options` are those of the service's own program. */
  constructor(
    private readonly name: string,
    private readonly written: readonly string[] | SidecarImage,
    private readonly options: ChildOptions,
    private readonly log: (line: string) => void,
  ) {
    this.#container = options.container!.sibling(name, "image" in written ? written : undefined);
  }

  /**
   * Throws FAILED_PRECONDITION if the command cannot start, or ends within `settleMs`. A run that began while
   * `isEarly` is only repeated.
   */
  async start(settleMs: number, isEarly: () => boolean = () => false): Promise<void> {
    for (;;) {
      const mayFail = isEarly();
      const ended = this.#run();
      const how = await answerWithin(ended, settleMs);
      if (how === undefined) return void this.#keepRunning(ended);
      if (!mayFail || this.#isStopping) throw new CellError("FAILED_PRECONDITION", `the sidecar ${this.name}: ${how}`);
      await this.#prepareRestart(EARLY_PAUSE_MS, how);
      await holdsWithin(EARLY_PAUSE_MS, () => this.#isStopping);
    }
  }

  /** Reports the crashes since its start; undefined if there was none. */
  report(): SidecarReport | undefined {
    const nowMs = performance.now();
    const reason = this.#crashes.at(-1)?.how;
    const crashes = this.#crashes.map(({ atMs, upMs }) => ({ agoMs: nowMs - atMs, upMs }));
    const upMs = this.#child === undefined ? null : nowMs - this.#startedAtMs;
    return reason === undefined ? undefined : { name: this.name, reason, crashes, upMs };
  }

  /** Sends the stop signal, and ends the restarts. */
  askToStop(): void {
    this.#isStopping = true;
    this.#child?.askToStop();
  }

  /** Kills the sidecar unless it ends within `timeoutMs` of its stop signal. */
  async stop(timeoutMs: number): Promise<void> {
    this.askToStop();
    if (await this.#child?.stop(timeoutMs) !== false) return;
    this.log(
      `warn: the sidecar ${this.name} was killed, because it still ran ${timeoutMs / SECOND} s after its stop signal`,
    );
  }

  async #keepRunning(firstRun: Promise<string>): Promise<void> {
    for (let ended = firstRun, pauseMs = 0;; ended = this.#run()) {
      const startedAtMs = performance.now();
      const how = await ended;
      if (this.#isStopping) return;
      // Many queue workers exit with 0 after some jobs, and expect to be started again.
      if (this.#child?.hasSucceeded !== true) {
        const atMs = performance.now();
        this.#crashes = [...this.#crashes, { atMs, upMs: atMs - this.#startedAtMs, how }].slice(-CRASHES_MAX);
      }
      if (performance.now() - startedAtMs > PAUSE_MS.max) pauseMs = 0;
      pauseMs = Math.min(2 * pauseMs || PAUSE_MS.min, PAUSE_MS.max);
      await this.#prepareRestart(pauseMs, how);
      await Bun.sleep(pauseMs);
    }
  }

  async #prepareRestart(pauseMs: number, how: string): Promise<void> {
    this.log(`warn: the sidecar ${this.name} starts again in ${pauseMs / SECOND} s: ${how}`);
    await this.#child?.stop(0);
    this.#child = undefined;
  }

  /** Runs the command, and resolves to a description of its end. */
  async #run(): Promise<string> {
    const { written } = this;
    this.#startedAtMs = performance.now();
    const container = this.#container;
    const tree: ChildOptions["tree"] = {
      descendants: () => this.options.tree.descendants(),
      kill: () => container.kill(tree.descendants()),
    };
    try {
      await container.prepareStart();
      if (this.#isStopping) return "its instance stops";
      const own = "image" in written
        ? { command: container.withEntrypoint(written.command ?? []), stopSignal: container.stopSignal }
        : { command: written };
      this.#child = new ChildProgram({ ...this.options, ...own, container, tree });
      return await this.#child.ended;
    } catch (error) {
      return toCellError(error).message;
    }
  }
}

import { answerWithin, CellError, MINUTE, SECOND, toCellError } from "../../base/mod.ts";
import type { Container } from "../../image/container/mod.ts";
import { type ChildOptions, ChildProgram } from "./child_program.ts";
import { type SidecarImage } from "../proxy_protocol/mod.ts";

/** The pause before a restart. It doubles until a run lasts longer than `max`. */
const PAUSE_MS = { min: 1 * SECOND, max: 1 * MINUTE };

/**
 * A command or an image of `[cell] sidecars`. A data folder has one owner, so programs that share files have to be one service. A
 * sidecar restarts alone, because many queue workers exit regularly, and the site should stay up meanwhile.
 */
export class Sidecar {
  readonly #container: Container;
  #child: ChildProgram | undefined;
  #isStopping = false;

  /** `options` are those of the service's own program. */
  constructor(
    private readonly name: string,
    private readonly written: readonly string[] | SidecarImage,
    private readonly options: ChildOptions,
    private readonly log: (line: string) => void,
  ) {
    this.#container = options.container!.sibling(name, "image" in written ? written : undefined);
  }

  /** Throws FAILED_PRECONDITION if the command cannot start, or ends within `settleMs`. */
  async start(settleMs: number): Promise<void> {
    const ended = this.#run();
    const how = await answerWithin(ended, settleMs);
    if (how !== undefined) throw new CellError("FAILED_PRECONDITION", `the sidecar ${this.name}: ${how}`);
    void this.#keepRunning(ended);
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
      if (performance.now() - startedAtMs > PAUSE_MS.max) pauseMs = 0;
      pauseMs = Math.min(2 * pauseMs || PAUSE_MS.min, PAUSE_MS.max);
      this.log(`warn: the sidecar ${this.name} starts again in ${pauseMs / SECOND} s: ${how}`);
      await this.#child?.stop(0);
      this.#child = undefined;
      await Bun.sleep(pauseMs);
    }
  }

  /** Runs the command in a new root, and resolves to a description of its end. */
  async #run(): Promise<string> {
    const { written } = this;
    const container = this.#container;
    const tree: ChildOptions["tree"] = {
      descendants: () => this.options.tree.descendants(),
      kill: () => container.kill(tree.descendants()),
    };
    try {
      await container.renewRoot();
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

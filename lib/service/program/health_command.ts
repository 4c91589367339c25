import { answerWithin, holdsWithin, KIB, SECOND, succeeds } from "../../base/mod.ts";
import type { Launch } from "../../host/sandbox/mod.ts";
import { ProcessTree } from "../../host/sys/mod.ts";
import type { HealthSettings } from "../proxy_protocol/mod.ts";
import { spawnProblem } from "./child_program.ts";
import type { HealthCheck } from "./health_checks.ts";
import { spawnProgram } from "./spawn_program.ts";
import { withoutSecrets } from "../../host/logs/mod.ts";

/** The pause between the runs while the program starts, and the longest one while its instance is out of the balancing. */
const PAUSE_MS = { starting: 1 * SECOND, failing: 5 * SECOND };
const OUTPUT_KEPT_MAX = 1 * KIB;
const LINE_LENGTH_MAX = 200;
/** A child of the command may keep its output open. */
const OUTPUT_WAIT_MS = 0.2 * SECOND;

/** Runs `[cell.health] command` at its own interval, because the port's checks are too frequent for most commands. */
export class HealthCommand {
  /** Why the command has failed `retries` times in a row; undefined otherwise. */
  problem: string | undefined;
  #nextStartAtMs = 0;
  #waitsUntilMs: number | undefined;
  #startProblem: string | undefined;

  /** `launch` may throw, which counts as a failed check. After `patienceMs` of failures, a start goes on with a `problem`. */
  constructor(
    private readonly settings: HealthSettings,
    private readonly launch: () => Launch,
    private readonly patienceMs: number = Infinity,
  ) {}

  /** The check of a program that starts. */
  readonly duringStart: HealthCheck = async (signal) => {
    if (!this.settings.isAwaited) return undefined;
    this.#waitsUntilMs ??= performance.now() + this.patienceMs;
    await holdsWithin(this.#nextStartAtMs - performance.now(), () => signal.aborted);
    const problem = await this.#run(signal);
    this.#nextStartAtMs = performance.now() + PAUSE_MS.starting;
    // The run before tells more than one that the start timeout has cut short.
    if (signal.aborted) return problem && (this.#startProblem ?? problem);
    this.#startProblem = problem;
    if (performance.now() < this.#waitsUntilMs) return problem;
    this.problem = problem;
    return undefined;
  };

  /** Keeps `problem` up to date until `signal` aborts. The pauses do not keep the process alive. */
  follow(signal: AbortSignal, failures: number = this.problem === undefined ? 0 : this.settings.retries): void {
    const { intervalMs, retries } = this.settings;
    const check = async (): Promise<void> => {
      if (signal.aborted) return;
      const problem = await this.#run(signal);
      const inARow = problem === undefined ? 0 : failures + 1;
      this.problem = inARow >= retries ? problem : undefined;
      this.follow(signal, inARow);
    };
    setTimeout(check, this.problem === undefined ? intervalMs : Math.min(intervalMs, PAUSE_MS.failing)).unref();
  }

  async #run(signal: AbortSignal): Promise<string | undefined> {
    const { command: [name], timeoutMs } = this.settings;
    const subject = `[cell.health] ${name}`;
    let child: Bun.Subprocess;
    try {
      child = spawnProgram(this.launch(), "ignore", "pipe");
    } catch (error) {
      return `${subject} cannot be started: ${spawnProblem(error)}`;
    }
    let output = "";
    const read = Promise.all([child.stdout, child.stderr].map(async (stream) => {
      for await (const bytes of stream as ReadableStream) {
        output = withoutSecrets(output + Buffer.from(bytes)).slice(-OUTPUT_KEPT_MAX);
      }
    }));
    const kill = (): void => killWithDescendants(child.pid);
    signal.addEventListener("abort", kill);
    const code = await answerWithin(child.exited, timeoutMs);
    signal.removeEventListener("abort", kill);
    if (code === 0) return undefined;
    // After the kill, a shell would only add that its child was killed.
    if (code === undefined) kill();
    else await answerWithin(read, OUTPUT_WAIT_MS);
    const line = output.trim().split("\n").at(-1)!.slice(0, LINE_LENGTH_MAX);
    const how = code === undefined ? `took more than ${timeoutMs / SECOND} s` : `exited with code ${code}`;
    return `${subject} ${signal.aborted ? "had not ended" : how}${line && `: ${line}`}`;
  }
}

/** In a container the command leads a session of its own, so its launcher's group lacks it. */
function killWithDescendants(pid: number): void {
  ProcessTree.below(pid).kill();
  succeeds(() => process.kill(-pid, "SIGKILL"));
}

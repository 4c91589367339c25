import { answerWithin, DRAIN_GRACE_MS, stopBudget, toCellError, withoutRepeats } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";

/** An offer as the host's process gets it. */
export interface PackagedOffer {
  /** `ed25519:KEY/SERVICE` */
  readonly name: string;
  readonly localService: string;
  /** The hash of the package whose types the offer has. */
  readonly package: string;
  /** Whether another release may answer, too. */
  readonly isSwapping: boolean;
}

type Child = Bun.Subprocess<"pipe", "ignore", "pipe">;

/** How long the process may take to drain and exit before it is killed as hung. */
const END_MS_MAX = stopBudget(DRAIN_GRACE_MS).bridgeMs;

/** The agent's end of the process that runs `runHost`. The process exists only while there is an offer. */
export class HostProcess {
  #child: Child | undefined;
  #sent = "[]";
  /** A process that cannot start says the same at each attempt. */
  readonly #logOnce = withoutRepeats((line) => this.log(line));

  constructor(private readonly command: readonly string[], private readonly log: (line: string) => void) {}

  /** Passes the offers on. Starts the process if it does not run, also after a crash, and ends it with the last offer. */
  async offer(offers: readonly PackagedOffer[]): Promise<void> {
    const line = JSON.stringify(offers);
    if (line === this.#sent) return;
    const child = this.#child ??= this.#start();
    this.#sent = line;
    await child.stdin.write(`${line}\n`);
    await child.stdin.flush();
    if (offers.length === 0) await this.end();
  }

  /** Closes the port, and resolves when its calls have finished. */
  async end(): Promise<void> {
    const child = this.#child;
    this.#forget();
    if (child === undefined) return;
    await child.stdin.end();
    await answerWithin(child.exited, END_MS_MAX, () => child.kill("SIGKILL"));
  }

  #forget(): void {
    this.#child = undefined;
    this.#sent = "[]";
  }

  #start(): Child {
    const child = Bun.spawn([...this.command], {
      cwd: "/",
      env: { CELL_HOME: home() },
      stdio: ["pipe", "ignore", "pipe"],
      // Ctrl-C on a foreground agent must not break calls in flight.
      detached: true,
    });
    this.#watch(child).catch((error: unknown) => this.log(`error: hosting: ${toCellError(error).message}`));
    return child;
  }

  async #watch(child: Child): Promise<void> {
    for await (const chunk of child.stderr) {
      for (const line of Buffer.from(chunk).toString().split("\n")) if (line !== "") this.#logOnce(line);
    }
    await child.exited;
    if (this.#child !== child) return;
    this.#forget();
    await child.stdin.end();
  }
}

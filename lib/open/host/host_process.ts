import { rmSync } from "node:fs";
import { answerWithin, DRAIN_GRACE_MS, stopBudget, toCellError, withoutRepeats } from "../../base/mod.ts";
import { home, openPortFile } from "../../host/home/mod.ts";
import type { UsedService } from "../seed/mod.ts";

/** The TCP port of a machine that answers calls or is about to, and of one that only seeds. A firewall can name them. */
const HOST_PORT = 9046;
const SEED_PORT = 9047;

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

/** All that the port does. */
export interface HostPlan {
  readonly offers: readonly PackagedOffer[];
  /** The services whose open releases are served. */
  readonly seeded: readonly UsedService[];
  /** The authors for whom the port relays although it has nothing of theirs yet. */
  readonly relayed: readonly string[];
}

/** Whether a plan needs no port. */
export function isEmptyPlan({ offers, seeded, relayed }: HostPlan): boolean {
  return offers.length + seeded.length + relayed.length === 0;
}

type Child = Bun.Subprocess<"pipe", "ignore", "pipe">;

/** How long the process may take to drain and exit before it is killed as hung. */
const END_MS_MAX = stopBudget(DRAIN_GRACE_MS).bridgeMs;

/** The agent's end of the process that runs `runHost`. The process exists only while its plan is not empty. */
export class HostProcess {
  #child: Child | undefined;
  #sent = "";
  #port = SEED_PORT;
  /** A process that cannot start says the same at each attempt. */
  readonly #logOnce = withoutRepeats((line) => this.log(line));

  constructor(private readonly command: readonly string[], private readonly log: (line: string) => void) {}

  /**
   * Passes a plan on. Starts the process if it does not run, also after a crash, and ends it with an empty plan. A machine
   * that has been a host keeps that port, since the DHT goes on naming it.
   */
  async follow(plan: HostPlan, isHost: boolean): Promise<void> {
    if (isHost && this.#port !== HOST_PORT) {
      this.#port = HOST_PORT;
      await this.end();
    }
    const line = JSON.stringify(plan);
    if (line === this.#sent || (this.#child === undefined && isEmptyPlan(plan))) return;
    const child = this.#child ??= this.#start();
    this.#sent = line;
    await child.stdin.write(`${line}\n`);
    await child.stdin.flush();
    if (isEmptyPlan(plan)) await this.end();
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
    this.#sent = "";
    // A process that was killed has left its status behind.
    rmSync(openPortFile(), { force: true });
  }

  #start(): Child {
    const child = Bun.spawn([...this.command, String(this.#port)], {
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

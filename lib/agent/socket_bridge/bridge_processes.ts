import { rmSync } from "node:fs";
import { answerWithin, CellError, DRAIN_GRACE_MS, orThrow, stopBudget, toCellError } from "../../base/mod.ts";
import { home, recordedConfinement } from "../../host/home/mod.ts";
import { bridgeArguments, bridgeSocket, type BridgeTarget, removeBridgeSockets } from "./bridge_target.ts";

/** The maximum number of bridges per agent. Each is a separate process. */
export const BRIDGES_MAX = 64;

/** How long a bridge process may take to drain and exit before it is killed as hung. */
const END_MS_MAX = stopBudget(DRAIN_GRACE_MS).bridgeMs;

/**
 * Manages the agent's bridges: processes that forward a local Unix socket to a service on another node, one per target.
 */
export class BridgeProcesses {
  /** The path of each bridge's socket, once it listens. */
  readonly #sockets = new Map<string, Promise<string>>();
  readonly #running = new Set<Bun.Subprocess<"pipe", "pipe", "pipe">>();
  #hasSwept = false;
  #hasEnded = false;

  /** `command` runs a bridge, with `bridgeArguments` appended. */
  constructor(private readonly command: readonly string[], private readonly log: (line: string) => void) {}

  /**
   * Returns the socket of the bridge for `target`, and starts the bridge if necessary. Throws RESOURCE_EXHAUSTED beyond
   * BRIDGES_MAX, UNAVAILABLE after `end`, and FAILED_PRECONDITION with the bridge's output if it cannot start.
   */
  async socketOf(target: BridgeTarget): Promise<string> {
    if (this.#hasEnded) throw new CellError("UNAVAILABLE", `reaching ${target.service}: the node agent is going down`);
    const key = [...bridgeArguments(target), recordedConfinement(target.caller)].join(" ");
    return await this.#sockets.getOrInsertComputed(key, () => {
      if (this.#sockets.size >= BRIDGES_MAX) throw tooMany(target);
      return this.#start(target, () => this.#sockets.delete(key));
    });
  }

  /** Tells all bridges to finish their calls and end. Resolves when they have ended; one that hangs is killed. */
  async end(): Promise<void> {
    this.#hasEnded = true;
    await Promise.all([...this.#running].map(async (child) => {
      try {
        void child.stdin.write("drain\n");
        await child.stdin.end();
      } catch {
        // The bridge process has just exited by itself.
      }
      await answerWithin(child.exited, END_MS_MAX, () => child.kill("SIGKILL"));
    }));
  }

  #start(target: BridgeTarget, onEnd: () => void): Promise<string> {
    if (!this.#hasSwept) removeBridgeSockets();
    this.#hasSwept = true;
    const child = this.#spawn(target);
    this.#running.add(child);
    const socket = bridgeSocket(child.pid);
    const ended = Promise.all([child.stderr.text(), child.exited]).then(([complaint, exitCode]) => {
      onEnd();
      this.#running.delete(child);
      void child.stdin.end();
      rmSync(socket, { force: true });
      const why = complaint.trim() || `it ended with ${child.signalCode ?? `exit code ${exitCode}`}`;
      if (exitCode !== 0) this.log(`warn: the bridge to ${target.service}, pid ${child.pid}: ${why}`);
      return why;
    }).catch((error: unknown) => toCellError(error).message);
    // A bridge writes one line when it listens.
    return child.stdout.getReader().read().then(async ({ done }) => {
      if (done) throw notStarting(target, await ended);
      return socket;
    });
  }

  #spawn(target: BridgeTarget): Bun.Subprocess<"pipe", "pipe", "pipe"> {
    const spawn = () =>
      Bun.spawn([...this.command, ...bridgeArguments(target)], {
        cwd: "/",
        env: { CELL_HOME: home() },
        stdin: "pipe",
        stdout: "pipe",
        stderr: "pipe",
        // Detach the bridge, so that Ctrl-C on a foreground agent does not break calls in flight.
        detached: true,
      });
    return orThrow(spawn, (error) => notStarting(target, toCellError(error).message));
  }
}

function notStarting({ service }: BridgeTarget, why: string): CellError {
  return new CellError("FAILED_PRECONDITION", `reaching ${service}: the bridge to other nodes did not start: ${why}`);
}

function tooMany({ service }: BridgeTarget): CellError {
  return new CellError("RESOURCE_EXHAUSTED", `reaching ${service}: ${BRIDGES_MAX} bridges to other nodes run already`, {
    retryable: true,
    data: { limit: "bridgesMax" },
  });
}

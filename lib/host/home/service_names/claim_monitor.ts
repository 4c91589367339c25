import { existsSync } from "node:fs";
import { CellError, SECOND, toCellError } from "../../../base/mod.ts";
import type { Claim, ClaimState } from "./held_claim.ts";
import { home, noteServedHome } from "../home_paths.ts";

/** The interval at which a service checks that it still holds the lock on its name. A check takes microseconds. */
const CHECK_MS = 5 * SECOND;
/** The interval between checks of a service's name lock after one has failed. */
const MISSING_CHECK_MS = 1 * SECOND;

/**
 * The number of consecutive checks that must agree before the monitor acts. It counts checks and not time, because a
 * machine may have been suspended. One check is not enough: the removal of a home may still be in progress, and a
 * lookup holds a lock for an instant.
 */
const CHECKS_MIN: { readonly [state in Exclude<ClaimState, "held">]: number } = {
  removed: 2,
  "cut off": 2,
  taken: 2,
  gone: 2,
  // Wait longer for a moved home, because a user may move it back right away.
  moved: 10,
  // Wait longest for an unmounted home, because network file systems and disks return after a restart.
  unmounted: 60,
};

/**
 * If the home disappears, a deployed instance waits this many more checks than its agent before it exits, because a
 * running agent would only restart it.
 */
const CHECKS_OF_AGENT = 10;

/** The claim that is monitored, and the callbacks of its service. */
export interface ClaimMonitorOptions {
  readonly claim: Claim;
  /** Files without which the service cannot go on. */
  readonly needs: readonly string[];
  /** Listens again at the claim's socket. */
  listen(): Promise<void>;
  /**
   * Called when callers can no longer find the service. The error is ALREADY_EXISTS if another process has the name.
   */
  onLost(error: CellError): void;
  log(line: string): void;
}

/**
 * Keeps a running service discoverable. It restores the lock and socket if they are removed, and calls `onLost` if
 * another process has the name or the home is gone.
 *
 * It polls the lock. Turned down: watching the folder, which misses the move of a parent folder and an unmount, and
 * uses one of the user's limited watches.
 */
export class ClaimMonitor {
  #timer: Timer | undefined;
  #missed: Exclude<ClaimState, "held"> | undefined;
  #checks = 0;
  /** The last logged message, so that a lasting failure such as a full disk is logged once. */
  #lastLogged = "";
  #isClosed = false;

  constructor(private readonly options: ClaimMonitorOptions) {
    noteServedHome(false);
    this.#checkIn(CHECK_MS);
  }

  /**
   * Stops checking. A final check keeps the remaining shutdown code from creating files in a home that has just been
   * removed.
   */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#state();
  }

  #checkIn(delayMs: number): void {
    if (this.#isClosed) return;
    this.#timer = setTimeout(() => void this.#check(), delayMs);
    this.#timer.unref();
  }

  async #check(): Promise<void> {
    const state = this.#state();
    if (state === "held") {
      this.#missed = undefined;
      return this.#checkIn(CHECK_MS);
    }
    this.#checks = state === this.#missed ? this.#checks + 1 : 1;
    this.#missed = state;
    if (this.#checks >= this.#checksMin(state)) {
      if (state !== "removed") return this.#lose(state);
      await this.#putBack();
      this.#checks = 0;
    }
    this.#checkIn(MISSING_CHECK_MS);
  }

  #checksMin(state: Exclude<ClaimState, "held">): number {
    const isOfAgent = this.options.claim.number !== undefined && isHomeAway(state);
    return CHECKS_MIN[state] + (isOfAgent ? CHECKS_OF_AGENT : 0);
  }

  #state(): ClaimState {
    const found = this.options.claim.state();
    const isThere = found === "held" || found === "removed";
    const state = isThere && !this.options.needs.every((path) => existsSync(path)) ? "moved" : found;
    noteServedHome(isHomeAway(state));
    return state;
  }

  async #putBack(): Promise<void> {
    const { claim, listen, log } = this.options;
    try {
      // If another process took the name first, the next check reports that.
      if (!claim.retake()) return;
      await listen();
      log(`warn: the files of ${claim.instance} were removed from ${home()}/run; they are back`);
    } catch (error) {
      const text = `warn: ${claim.instance} cannot be found, and putting its files back failed: ${
        toCellError(error).message
      }`;
      if (text !== this.#lastLogged) log(text);
      this.#lastLogged = text;
    }
  }

  #lose(state: Exclude<ClaimState, "held" | "removed">): void {
    const { claim: { instance }, onLost } = this.options;
    this.close();
    if (state === "taken") {
      onLost(new CellError("ALREADY_EXISTS", `another process has taken the name ${instance} in ${home()}`));
    } else if (state === "cut off") {
      const why = `${home()}/run was removed, and the sandbox of ${instance} cannot see a new one`;
      onLost(new CellError("FAILED_PRECONDITION", why));
    } else {
      const why = `${home()} was removed or moved, and nobody can find ${instance} any more`;
      onLost(new CellError("FAILED_PRECONDITION", why));
    }
  }
}

function isHomeAway(state: ClaimState): boolean {
  return state === "gone" || state === "moved" || state === "unmounted";
}

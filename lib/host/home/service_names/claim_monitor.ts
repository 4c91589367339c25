import { existsSync } from "node:fs";
import { CellError, SECOND, toCellError } from "../../../base/mod.ts";
import type { Claim, ClaimState } from "./held_claim.ts";
import { abandonHome, home } from "../home_paths.ts";

/** Between two checks of a name that others find: each costs some microseconds. */
const CHECK_MS = 5 * SECOND;
/** Between two checks of one that they do not find. */
const MISSING_CHECK_MS = 1 * SECOND;

/**
 * How many checks in a row have to agree before something is done. Checks are counted and not time: a machine that
 * slept has not checked. Whoever removes a home may still be at it when `run/` is empty already, and a lock is held for
 * an instant by a process that only looks at it.
 */
const CHECKS_MIN: { readonly [state in Exclude<ClaimState, "held">]: number } = {
  removed: 2,
  "cut off": 2,
  taken: 2,
  gone: 2,
  // Somebody may put it back at once.
  moved: 10,
  // Network file systems and disks come back after a restart of theirs.
  unmounted: 60,
};

/**
 * An instance that was deployed gives a home up so many checks later than its agent, which would start another one in the place
 * of an instance that ended. Only without an agent it ends by itself.
 */
const CHECKS_OF_AGENT = 10;

/** The claim that is monitored, and the callbacks of its service. */
export interface ClaimMonitorOptions {
  readonly claim: Claim;
  /** Files without which the service cannot go on. */
  readonly needs: readonly string[];
  /** Listens again at the claim's socket. */
  listen(): Promise<void>;
  /** Nobody will find the service again. The error says why: ALREADY_EXISTS when another process has the name. */
  onLost(error: CellError): void;
  log(line: string): void;
}

/**
 * Sees to it that a service can be found for as long as it runs. Lock and socket that somebody removed are put back. When
 * another process has the name, or the home is gone, the service hears that it is lost.
 *
 * It checks the lock now and then. Turned down: a watch of the folder, which misses a move further up and a mount that goes,
 * and of which each user has a limited number.
 */
export class ClaimMonitor {
  #timer: Timer | undefined;
  #missed: Exclude<ClaimState, "held"> | undefined;
  #checks = 0;
  /** What was logged last: a disk that stays full is told once. */
  #lastLogged = "";
  #isClosed = false;

  constructor(private readonly options: ClaimMonitorOptions) {
    this.#checkIn(CHECK_MS);
  }

  /** Stops checking. The last check keeps what still ends here from making anything in a home that has just gone. */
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
    abandonHome(isHomeAway(state));
    return state;
  }

  async #putBack(): Promise<void> {
    const { claim, listen, log } = this.options;
    try {
      // Another process was faster: the next check finds it.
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

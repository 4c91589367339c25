import { existsSync } from "node:fs";
import { CellError, SECOND, toCellError } from "../../base/mod.ts";
import type { Claim, Standing } from "./held_claim.ts";
import { abandonHome, home } from "./home.ts";

/** Between two looks at a name that others find: each costs some microseconds. */
const LOOK_MS = 5 * SECOND;
/** Between two looks at one that they do not find. */
const MISSING_LOOK_MS = 1 * SECOND;

/**
 * How many looks in a row have to agree before something is done. Looks are counted and not time: a machine that slept has
 * not looked. Whoever removes a home may still be at it when `run/` is empty already, and a lock is held for an instant by
 * a process that only looks at it.
 */
const LOOKS_MIN: { readonly [standing in Exclude<Standing, "held">]: number } = {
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
 * An instance that was deployed gives a home up so many looks later than its agent, which would start another one in the place
 * of an instance that ended. Only without an agent it ends by itself.
 */
const LOOKS_OF_AGENT = 10;

/** What is kept, and how. */
export interface NameKeeperOptions {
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
 * It looks at the lock now and then. Turned down: a watch of the folder, which misses a move further up and a mount that goes,
 * and of which each user has a limited number.
 */
export class NameKeeper {
  #timer: Timer | undefined;
  #missed: Exclude<Standing, "held"> | undefined;
  #looks = 0;
  /** What was logged last: a disk that stays full is told once. */
  #told = "";
  #isClosed = false;

  constructor(private readonly options: NameKeeperOptions) {
    this.#lookIn(LOOK_MS);
  }

  /** Looks no more. The last look keeps what still ends here from making anything in a home that has just gone. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#standing();
  }

  #lookIn(delayMs: number): void {
    if (this.#isClosed) return;
    this.#timer = setTimeout(() => void this.#look(), delayMs);
    this.#timer.unref();
  }

  async #look(): Promise<void> {
    const standing = this.#standing();
    if (standing === "held") {
      this.#missed = undefined;
      return this.#lookIn(LOOK_MS);
    }
    this.#looks = standing === this.#missed ? this.#looks + 1 : 1;
    this.#missed = standing;
    if (this.#looks >= this.#looksMin(standing)) {
      if (standing !== "removed") return this.#lose(standing);
      await this.#putBack();
      this.#looks = 0;
    }
    this.#lookIn(MISSING_LOOK_MS);
  }

  #looksMin(standing: Exclude<Standing, "held">): number {
    const isOfAgent = this.options.claim.number !== undefined && isHomeAway(standing);
    return LOOKS_MIN[standing] + (isOfAgent ? LOOKS_OF_AGENT : 0);
  }

  #standing(): Standing {
    const found = this.options.claim.standing();
    const isThere = found === "held" || found === "removed";
    const standing = isThere && !this.options.needs.every((path) => existsSync(path)) ? "moved" : found;
    abandonHome(isHomeAway(standing));
    return standing;
  }

  async #putBack(): Promise<void> {
    const { claim, listen, log } = this.options;
    try {
      // Another process was faster: the next look finds it.
      if (!claim.retake()) return;
      await listen();
      log(`warn: the files of ${claim.instance} were removed from ${home()}/run; they are back`);
    } catch (error) {
      const text = `warn: ${claim.instance} cannot be found, and putting its files back failed: ${
        toCellError(error).message
      }`;
      if (text !== this.#told) log(text);
      this.#told = text;
    }
  }

  #lose(standing: Exclude<Standing, "held" | "removed">): void {
    const { claim: { instance }, onLost } = this.options;
    this.close();
    if (standing === "taken") {
      onLost(new CellError("ALREADY_EXISTS", `another process has taken the name ${instance} in ${home()}`));
    } else if (standing === "cut off") {
      const why = `${home()}/run was removed, and the sandbox of ${instance} cannot see a new one`;
      onLost(new CellError("FAILED_PRECONDITION", why));
    } else {
      const why = `${home()} was removed or moved, and nobody can find ${instance} any more`;
      onLost(new CellError("FAILED_PRECONDITION", why));
    }
  }
}

function isHomeAway(standing: Standing): boolean {
  return standing === "gone" || standing === "moved" || standing === "unmounted";
}

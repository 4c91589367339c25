import { CellError, KIB, MIB, MS, Notifier, SECOND, toCellError } from "../../base/mod.ts";

/** So many holders send side by side at first: the first to answer may be the slowest to send. */
export const HEAT_SEATS = 3;
/** The first holder to send so much wins the heat, and the others stop. */
export const HEAT_BYTES = 1 * MIB;
/** A peer of the same network delivers a small package within this time, and no thread is started for git. */
export const HEAD_START_MS = 250 * MS;
/** After so long without progress, the next holder joins. */
export const SILENCE_MS = 2 * SECOND;
/** Less than this in `SILENCE_MS` is silence, too: a byte now and then must not hold a download. */
const PROGRESS_BYTES_MIN = 16 * KIB;

/** Bytes are checked only at the end of a file. So after each turn without a winner, another holder is tried beside the leader. */
export const TURN_MS = 10 * SECOND;
/** A holder on trial stays if it is so many times as fast as any other. Else it only takes their share of the line. */
const TRIAL_LEAD_MIN = 2;

/** A machine or a mirror that may have a package. */
export interface Holder {
  /** For people: "node pi". */
  readonly name: string;
  /** Whether a peer has the package. Throws if it cannot say, or offers a wrong manifest. A mirror is not asked. */
  has?(signal: AbortSignal): Promise<boolean>;
  /** Fetches, checks and stores the package. Returns false if it has none after all. Ends soon after `signal` aborts. */
  download(signal: AbortSignal, onBytes: (count: number) => void): Promise<boolean>;
}

/** A holder that failed. */
export interface Setback {
  readonly holder: string;
  readonly error: CellError;
}

/** The end of a race. */
export interface RaceResult<Kind extends Holder> {
  /** The holder that delivered; undefined if none did. */
  readonly winner: Kind | undefined;
  readonly setbacks: readonly Setback[];
}

/**
 * Asks all `peers` at once, and downloads from the fastest. Each group of them joins when it is known. `mirrors` cost a thread each,
 * so they join after a head start, one at a time. Each download is a whole copy of its own, so a wrong byte has one culprit.
 */
export function raceHolders<Kind extends Holder>(
  peers: readonly Promise<readonly Kind[]>[],
  mirrors: readonly Kind[],
): Promise<RaceResult<Kind>> {
  return new DownloadRace(mirrors).run(peers);
}

interface Download<Kind> {
  readonly holder: Kind;
  readonly stop: AbortController;
  bytes: number;
  bytesInTurn: number;
}

class DownloadRace<Kind extends Holder> {
  readonly #over = new AbortController();
  readonly #changes = new Notifier();
  /** Holders that have the package, in the order of their answers. */
  readonly #waiting: Kind[] = [];
  readonly #downloads = new Map<Download<Kind>, Promise<void>>();
  readonly #setbacks: Setback[] = [];
  readonly #tried = new Set<Kind>();
  #trial: Download<Kind> | undefined;
  #isFirstTurn = true;
  #openQuestions = 0;
  #isHeat = true;
  #winner: Kind | undefined;
  #progress = { atMs: 0, bytesSince: 0 };

  constructor(private readonly mirrors: readonly Kind[]) {}

  async run(groups: readonly Promise<readonly Kind[]>[]): Promise<RaceResult<Kind>> {
    for (const group of groups) {
      void this.#ask("the list of holders", async () => {
        for (const holder of await group) void this.#ask(holder.name, () => this.#admit(holder));
      });
    }
    let mirrorsAtMs = performance.now() + HEAD_START_MS;
    let turnAtMs = performance.now() + TURN_MS;
    while (this.#winner === undefined) {
      const seen = this.#changes.count;
      if (mirrorsAtMs !== Infinity && (this.#isDry || performance.now() >= mirrorsAtMs)) {
        this.#waiting.push(...this.mirrors);
        mirrorsAtMs = Infinity;
      }
      if (this.#isDry) break;
      if (performance.now() >= turnAtMs) {
        this.#nextTurn();
        turnAtMs = performance.now() + TURN_MS;
      }
      this.#fillSeats();
      const waitMs = Math.min(
        turnAtMs - performance.now(),
        mirrorsAtMs - performance.now(),
        SILENCE_MS - (this.#waiting.length > 0 ? this.#silenceMs : 0),
      );
      await this.#changes.after(seen, undefined, Math.max(1, waitMs));
    }
    this.#over.abort();
    // The losers remove what they have written.
    await Promise.all(this.#downloads.values());
    return { winner: this.#winner, setbacks: this.#setbacks };
  }

  /** Whether no holder is left that might deliver. */
  get #isDry(): boolean {
    return this.#openQuestions + this.#waiting.length + this.#downloads.size === 0;
  }

  get #silenceMs(): number {
    return performance.now() - this.#progress.atMs;
  }

  async #admit(holder: Kind): Promise<void> {
    if (!this.#over.signal.aborted && await holder.has?.(this.#over.signal)) this.#waiting.push(holder);
  }

  async #ask(name: string, question: () => Promise<void>): Promise<void> {
    this.#openQuestions++;
    try {
      await question();
    } catch (error) {
      if (!this.#over.signal.aborted) this.#setbacks.push({ holder: name, error: toCellError(error) });
    }
    this.#openQuestions--;
    this.#changes.notify();
  }

  /** Judges the peer on trial, and tries the next. Each peer has one trial. */
  #nextTurn(): void {
    this.#isFirstTurn = false;
    const [trial, all] = [this.#trial, [...this.#downloads.keys()]];
    if (trial !== undefined && all.includes(trial) && !trial.stop.signal.aborted) {
      const isRival = (other: Download<Kind>) =>
        other !== trial && other.bytesInTurn * TRIAL_LEAD_MIN > trial.bytesInTurn;
      if (all.some(isRival)) this.#unseat(trial);
    }
    for (const download of all) download.bytesInTurn = 0;
    const next = this.#waiting.find((holder) => !this.mirrors.includes(holder) && !this.#tried.has(holder));
    if (next !== undefined) this.#tried.add(next);
    this.#trial = next && this.#seat(next);
  }

  #fillSeats(): void {
    for (const holder of [...this.#waiting]) {
      const running = [...this.#downloads.keys()].filter(({ stop }) => !stop.signal.aborted);
      const hasSeat = this.mirrors.includes(holder)
        ? this.#isHeat || !this.#isFirstTurn
          ? !running.some((other) => this.mirrors.includes(other.holder))
          : running.length === 0
        : running.length < (this.#isHeat ? HEAT_SEATS : 1);
      if (hasSeat || this.#silenceMs >= SILENCE_MS) this.#seat(holder);
    }
  }

  #seat(holder: Kind): Download<Kind> {
    this.#waiting.splice(this.#waiting.indexOf(holder), 1);
    this.#progress = { atMs: performance.now(), bytesSince: 0 };
    const download = { holder, stop: new AbortController(), bytes: 0, bytesInTurn: 0 };
    this.#downloads.set(download, Promise.resolve(download).then((one) => this.#download(one)));
    return download;
  }

  /** The holder waits again: the others may yet fail. */
  #unseat({ holder, stop }: Download<Kind>): void {
    if (stop.signal.aborted) return;
    stop.abort();
    this.#waiting.push(holder);
  }

  async #download(download: Download<Kind>): Promise<void> {
    const { holder, stop } = download;
    const signal = AbortSignal.any([stop.signal, this.#over.signal]);
    try {
      if (await holder.download(signal, (count) => this.#onBytes(download, count))) this.#winner ??= holder;
    } catch (error) {
      if (!signal.aborted) this.#setbacks.push({ holder: holder.name, error: toCellError(error) });
    }
    this.#downloads.delete(download);
    this.#changes.notify();
  }

  #onBytes(download: Download<Kind>, count: number): void {
    download.bytes += count;
    download.bytesInTurn += count;
    this.#progress.bytesSince += count;
    if (this.#progress.bytesSince >= PROGRESS_BYTES_MIN) this.#progress = { atMs: performance.now(), bytesSince: 0 };
    if (!this.#isHeat || download.bytes < HEAT_BYTES) return;
    this.#isHeat = false;
    for (const other of this.#downloads.keys()) if (other !== download) this.#unseat(other);
    this.#changes.notify();
  }
}

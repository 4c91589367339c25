import { CellError, KIB, MIB, MS, Notifier, SECOND, toCellError } from "../../base/mod.ts";

/**
 * The number of sources from which a package is downloaded concurrently at first, to find the fastest. The first to
 * answer may be the slowest to send.
 */
export const PROBE_SLOTS = 3;
/**
 * The number of bytes that decides a race of concurrent downloads. The first source to send that many continues, and
 * the others stop.
 */
export const PROBE_BYTES = 1 * MIB;
/**
 * The head start of peers over mirrors. A peer on the same network delivers a small package within it, so no git thread
 * is started.
 */
export const HEAD_START_MS = 250 * MS;
/** The time without download progress after which the package is also requested from another source. */
export const SILENCE_MS = 2 * SECOND;
/** The minimum progress per `SILENCE_MS`, so that a trickle of bytes cannot stall a download. */
const PROGRESS_BYTES_MIN = 16 * KIB;

/**
 * The interval at which an unfinished package download is also tried from one more source. Bytes are verified only at
 * the end of a file, so the leading source may be sending garbage.
 */
export const ROUND_MS = 10 * SECOND;
/**
 * How many times faster than all others an additional download source must be in its first round to be kept. A slower
 * one only takes their bandwidth.
 */
const TRIAL_LEAD_MIN = 2;

/** A machine or a mirror that may have a package. */
export interface DownloadSource {
  /** The source's name in messages, such as "node pi". */
  readonly name: string;
  /** Whether a peer has the package. Throws if it cannot say, or offers a wrong manifest. A mirror is not asked. */
  has?(signal: AbortSignal): Promise<boolean>;
  /**
   * Fetches, verifies and stores the package. Returns false if the source does not have it. Ends soon after `signal`
   * aborts.
   */
  download(signal: AbortSignal, onBytes: (count: number) => void): Promise<boolean>;
}

/** A source that failed. */
export interface SourceFailure {
  readonly source: string;
  readonly error: CellError;
}

/** The result of `raceDownloads`. */
export interface RaceResult<Kind extends DownloadSource> {
  /** The source that delivered; undefined if none did. */
  readonly winner: Kind | undefined;
  readonly failures: readonly SourceFailure[];
}

/**
 * Asks all `peers` at once, and downloads from the fastest. Each group of peers joins when its promise resolves.
 * `mirrors` cost a thread each, so they join later, one at a time. Each download is a separate whole copy, so
 * corruption can be traced to one source.
 */
export function raceDownloads<Kind extends DownloadSource>(
  peers: readonly Promise<readonly Kind[]>[],
  mirrors: readonly Kind[],
): Promise<RaceResult<Kind>> {
  return new DownloadRace(mirrors).run(peers);
}

interface Download<Kind> {
  readonly source: Kind;
  readonly stop: AbortController;
  bytes: number;
  bytesInRound: number;
}

class DownloadRace<Kind extends DownloadSource> {
  readonly #over = new AbortController();
  readonly #changes = new Notifier();
  /** Sources that have the package, in the order of their answers. */
  readonly #waiting: Kind[] = [];
  readonly #downloads = new Map<Download<Kind>, Promise<void>>();
  readonly #failures: SourceFailure[] = [];
  readonly #tried = new Set<Kind>();
  #trial: Download<Kind> | undefined;
  #isFirstRound = true;
  #openQuestions = 0;
  #isProbing = true;
  #winner: Kind | undefined;
  #progress = { atMs: 0, bytesSince: 0 };

  constructor(private readonly mirrors: readonly Kind[]) {}

  async run(groups: readonly Promise<readonly Kind[]>[]): Promise<RaceResult<Kind>> {
    for (const group of groups) {
      void this.#ask("the list of peers", async () => {
        for (const source of await group) void this.#ask(source.name, () => this.#admit(source));
      });
    }
    let mirrorsAtMs = performance.now() + HEAD_START_MS;
    let roundAtMs = performance.now() + ROUND_MS;
    while (this.#winner === undefined) {
      const seen = this.#changes.count;
      if (mirrorsAtMs !== Infinity && (this.#isExhausted || performance.now() >= mirrorsAtMs)) {
        this.#waiting.push(...this.mirrors);
        mirrorsAtMs = Infinity;
      }
      if (this.#isExhausted) break;
      if (performance.now() >= roundAtMs) {
        this.#nextRound();
        roundAtMs = performance.now() + ROUND_MS;
      }
      this.#fillSlots();
      const waitMs = Math.min(
        roundAtMs - performance.now(),
        mirrorsAtMs - performance.now(),
        SILENCE_MS - (this.#waiting.length > 0 ? this.#silenceMs : 0),
      );
      await this.#changes.after(seen, undefined, Math.max(1, waitMs));
    }
    this.#over.abort();
    // Wait for the losing downloads to delete their partial files.
    await Promise.all(this.#downloads.values());
    return { winner: this.#winner, failures: this.#failures };
  }

  /** Whether no source is left that might deliver. */
  get #isExhausted(): boolean {
    return this.#openQuestions + this.#waiting.length + this.#downloads.size === 0;
  }

  get #silenceMs(): number {
    return performance.now() - this.#progress.atMs;
  }

  async #admit(source: Kind): Promise<void> {
    if (!this.#over.signal.aborted && await source.has?.(this.#over.signal)) this.#waiting.push(source);
  }

  async #ask(name: string, question: () => Promise<void>): Promise<void> {
    this.#openQuestions++;
    try {
      await question();
    } catch (error) {
      if (!this.#over.signal.aborted) this.#failures.push({ source: name, error: toCellError(error) });
    }
    this.#openQuestions--;
    this.#changes.notify();
  }

  /**
   * Stops the download from the most recently added peer unless it is much faster than the others, and tries the next
   * peer. Each peer is tried in this way once.
   */
  #nextRound(): void {
    this.#isFirstRound = false;
    const trial = this.#trial;
    const all = [...this.#downloads.keys()];
    if (trial !== undefined && all.includes(trial) && !trial.stop.signal.aborted) {
      const keepsUp = (other: Download<Kind>) =>
        other !== trial && other.bytesInRound * TRIAL_LEAD_MIN > trial.bytesInRound;
      if (all.some(keepsUp)) this.#requeue(trial);
    }
    for (const download of all) download.bytesInRound = 0;
    const next = this.#waiting.find((source) => !this.mirrors.includes(source) && !this.#tried.has(source));
    if (next !== undefined) this.#tried.add(next);
    this.#trial = next && this.#startDownload(next);
  }

  #fillSlots(): void {
    for (const source of [...this.#waiting]) {
      const running = [...this.#downloads.keys()].filter(({ stop }) => !stop.signal.aborted);
      const hasSlot = this.mirrors.includes(source)
        ? this.#isProbing || !this.#isFirstRound
          ? !running.some((other) => this.mirrors.includes(other.source))
          : running.length === 0
        : running.length < (this.#isProbing ? PROBE_SLOTS : 1);
      if (hasSlot || this.#silenceMs >= SILENCE_MS) this.#startDownload(source);
    }
  }

  #startDownload(source: Kind): Download<Kind> {
    this.#waiting.splice(this.#waiting.indexOf(source), 1);
    this.#progress = { atMs: performance.now(), bytesSince: 0 };
    const download = { source, stop: new AbortController(), bytes: 0, bytesInRound: 0 };
    this.#downloads.set(download, Promise.resolve(download).then((one) => this.#download(one)));
    return download;
  }

  /** Stops a download and queues its source again, in case the others fail. */
  #requeue({ source, stop }: Download<Kind>): void {
    if (stop.signal.aborted) return;
    stop.abort();
    this.#waiting.push(source);
  }

  async #download(download: Download<Kind>): Promise<void> {
    const { source, stop } = download;
    const signal = AbortSignal.any([stop.signal, this.#over.signal]);
    try {
      if (await source.download(signal, (count) => this.#onBytes(download, count))) this.#winner ??= source;
    } catch (error) {
      if (!signal.aborted) this.#failures.push({ source: source.name, error: toCellError(error) });
    }
    this.#downloads.delete(download);
    this.#changes.notify();
  }

  #onBytes(download: Download<Kind>, count: number): void {
    download.bytes += count;
    download.bytesInRound += count;
    this.#progress.bytesSince += count;
    if (this.#progress.bytesSince >= PROGRESS_BYTES_MIN) this.#progress = { atMs: performance.now(), bytesSince: 0 };
    if (!this.#isProbing || download.bytes < PROBE_BYTES) return;
    this.#isProbing = false;
    for (const other of this.#downloads.keys()) if (other !== download) this.#requeue(other);
    this.#changes.notify();
  }
}

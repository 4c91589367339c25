import { CellError, DAY, setBounded, toCellError } from "../../base/mod.ts";
import { CERTIFICATE_RECORDS_MAX } from "../../cluster/peer_api/mod.ts";
import {
  type CheckedRecord,
  checkRecord,
  nextVersion,
  type RecordKind,
  type RecordText,
  type RecordValues,
} from "./records.ts";

/**
 * How far ahead of this node's clock the version of another node's record may be. It tolerates any wrong clock, and
 * excludes the highest versions, which no node could replace.
 */
const AHEAD_MS_MAX = 1000 * 365 * DAY;

/** The persistent storage of certificate records. */
export interface RecordFiles {
  readAll(): RecordText[];
  write(record: RecordText): Promise<void>;
  remove(key: string): void;
}

/**
 * Holds this node's certificate records. A disk failure stops no renewal: the records stay in memory, and `flush` tries
 * again.
 */
export class RecordStore {
  /** A counter that increases whenever a record changes. */
  revision = 0;
  /** Why some records are not on the disk. */
  diskError: string | undefined;
  readonly #records = new Map<string, CheckedRecord>();
  readonly #unsaved = new Set<string>();
  /** The last refused version of each key. Peers offer a refused record in every exchange, and it is logged once. */
  readonly #refused = new Map<string, string>();
  #flushed: Promise<void> = Promise.resolve();

  constructor(
    private readonly files: RecordFiles,
    private readonly log: (line: string) => void,
    private readonly wallMs: () => number,
    private readonly onChange: () => void = () => {},
  ) {
    for (const record of files.readAll()) this.#takeIfUsable(record);
    this.#unsaved.clear();
  }

  get byKey(): ReadonlyMap<string, CheckedRecord> {
    return this.#records;
  }

  get<Kind extends RecordKind>(kind: Kind, host: string, scope: string = ""): CheckedRecord<Kind> | undefined {
    return this.#records.get(`${kind} ${host} ${scope}`) as CheckedRecord<Kind> | undefined;
  }

  all<Kind extends RecordKind>(kind: Kind): CheckedRecord<Kind>[] {
    return [...this.#records.values()].filter((record) => record.kind === kind) as CheckedRecord<Kind>[];
  }

  /** Writes the next version of a record. Throws RESOURCE_EXHAUSTED beyond `CERTIFICATE_RECORDS_MAX`. */
  put<Kind extends RecordKind>(
    kind: Kind,
    host: string,
    scope: string,
    value: RecordValues[Kind],
    nowMs: number,
  ): Promise<void> {
    const version = nextVersion(this.get(kind, host, scope)?.version, nowMs);
    this.#take({ key: `${kind} ${host} ${scope}`, version, json: JSON.stringify(value) });
    return this.flush();
  }

  /** Whether this node's copy of a record is missing, or older than `version`. */
  lacks({ key, version }: Pick<RecordText, "key" | "version">): boolean {
    return version > (this.#records.get(key)?.version ?? "");
  }

  /** Stores the records of another node that are newer than this node's. */
  merge(records: readonly RecordText[]): Promise<void> {
    for (const record of records) if (this.lacks(record)) this.#takeIfUsable(record);
    return this.flush();
  }

  /** Forgets a record on this node only. The next `flush` removes its file. */
  forget(key: string): void {
    this.#records.delete(key);
    this.#unsaved.add(key);
    this.revision++;
    this.onChange();
  }

  /** Writes the changes to the disk. A failure shows in `diskError`. */
  flush(): Promise<void> {
    return this.#flushed = this.#flushed.then(async () => {
      for (const key of [...this.#unsaved]) {
        const record = this.#records.get(key);
        if (record === undefined) this.files.remove(key);
        else await this.files.write(record);
        if (this.#records.get(key) === record) this.#unsaved.delete(key);
      }
      this.diskError = undefined;
    }).catch((error: unknown) => void (this.diskError = toCellError(error).message));
  }

  #takeIfUsable(record: RecordText): void {
    try {
      if (parseInt(record.version) > this.wallMs() + AHEAD_MS_MAX) throw new Error("it is dated too far ahead");
      this.#take(record);
    } catch (error) {
      if (this.#refused.get(record.key) === record.version) return;
      setBounded(this.#refused, record.key, record.version, CERTIFICATE_RECORDS_MAX);
      // The message of a SyntaxError may quote a private key.
      const why = error instanceof SyntaxError ? "it is not JSON" : toCellError(error).message;
      this.log(`warn: the certificate record ${JSON.stringify(record.key)} is ignored: ${why}`);
    }
  }

  #take(record: RecordText): void {
    if (this.#records.size >= CERTIFICATE_RECORDS_MAX && !this.#records.has(record.key)) {
      throw new CellError(
        "RESOURCE_EXHAUSTED",
        `this node has ${CERTIFICATE_RECORDS_MAX} records of certificates already`,
      );
    }
    this.#records.set(record.key, checkRecord(record));
    this.#unsaved.add(record.key);
    this.revision++;
    this.onChange();
  }
}

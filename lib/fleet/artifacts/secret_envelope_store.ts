import { mkdirSync, readdirSync, readFileSync, rmSync, type Stats, statSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { DAY, ifWellFormed, MINUTE, tolerating } from "../../base/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import { RETAINED_SUFFIX } from "./retained_secrets.ts";
import { Envelope } from "./secret_envelope.ts";
import { decodeEnvelopeList, encodeEnvelopeList, type EnvelopeList, envelopesOf } from "./secret_envelope_list.ts";
import { hashOf, isHash } from "./content_hash.ts";

/** The age at which an unreferenced file may be pruned. Files arrive before the record that refers to them. */
const FORGOTTEN_AGE_MS_MIN = 60 * MINUTE;
/**
 * How long secrets that were set before a service's first deploy are stored. Fixing a failed first deploy may take
 * days.
 */
const WAITING_AGE_MS_MAX = 7 * DAY;
const WAITING_SUFFIX = ".waiting";
/** The application of waiting settings has a file of its own, because Cell 0.2.0 would misread another field. */
const APP_SUFFIX = ".app";
const AUTHORS_SUFFIX = ".authors";
const SUFFIXES = [WAITING_SUFFIX, APP_SUFFIX, AUTHORS_SUFFIX];
const FOLDER_MODE = 0o700;

/**
 * Encrypted settings, such as secrets, that were set before a service's first deploy and are stored for its first
 * release.
 */
export interface Waiting {
  readonly settings: string;
  /** The id of the release that has used these settings. */
  readonly takenBy?: string | undefined;
}

/** The authors of waiting secrets: only admins, a limited person last, or an admin after a limited person. */
export type WaitingAuthors = "admins" | "limited" | "mixed";

/**
 * Stores encrypted settings (envelopes) and their lists in `sealed/`, each in a file named by its hash. A damaged file
 * counts as missing.
 */
export class EnvelopeStore {
  /** `folder` is made by the first write. */
  constructor(private readonly folder: string) {}

  /**
   * Returns the stored bytes of an envelope or an envelope list without verifying them; undefined if the file is
   * missing.
   */
  read(id: string): Uint8Array | undefined {
    if (!isHash(id)) return undefined;
    return tolerating(["ENOENT"], () => readFileSync(join(this.folder, id)));
  }

  list(id: string): EnvelopeList | undefined {
    return asList(this.read(id), id);
  }

  envelope(id: string): Envelope | undefined {
    return asEnvelope(this.read(id), id);
  }

  /** The names of all files. */
  names(): string[] {
    return tolerating(["ENOENT"], () => readdirSync(this.folder)) ?? [];
  }

  /** All intact envelopes. */
  envelopes(): Envelope[] {
    return this.names().flatMap((id) => this.envelope(id) ?? []);
  }

  /** Stores a list durably; returns its id. Throws as `replaceFile`. */
  putList(list: EnvelopeList): string {
    const bytes = encodeEnvelopeList(list);
    const id = hashOf(bytes);
    this.#write(id, bytes);
    return id;
  }

  /** Stores an envelope durably. Throws as `replaceFile`. */
  putEnvelope(envelope: Envelope): void {
    this.#write(envelope.id, envelope.encode());
  }

  /**
   * Returns the settings that are pending for a service's first release. They expire after a week, or an hour after a
   * release has used them.
   */
  waiting(service: string): Waiting | undefined {
    const path = join(this.folder, service + WAITING_SUFFIX);
    const found = statSync(path, { throwIfNoEntry: false });
    if (found === undefined || isOld(found, WAITING_AGE_MS_MAX)) return undefined;
    const [settings, takenBy] = readFileSync(path, "latin1").split(" ");
    return takenBy !== undefined && isOld(found) ? undefined : { settings: settings!, takenBy };
  }

  /** The services that have a file of waiting settings, however old. */
  waitingServices(): string[] {
    return this.names().filter((name) => name.endsWith(WAITING_SUFFIX)).map((name) =>
      name.slice(0, -WAITING_SUFFIX.length)
    );
  }

  /** Stores a service's pending settings, or deletes them if `waiting` is undefined. Throws like `replaceFile`. */
  setWaiting(service: string, waiting: Waiting | undefined): void {
    if (waiting === undefined) {
      for (const suffix of SUFFIXES) rmSync(join(this.folder, service + suffix), { force: true });
    } else this.#write(service + WAITING_SUFFIX, `${waiting.settings} ${waiting.takenBy ?? ""}`.trim());
  }

  /** The application that `setWaitingApp` has recorded for a service. */
  waitingApp(service: string): string | undefined {
    return tolerating(["ENOENT"], () => readFileSync(join(this.folder, service + APP_SUFFIX), "latin1"));
  }

  /** Records the application of a service's pending settings, until they are deleted. Throws like `replaceFile`. */
  setWaitingApp(service: string, app: string): void {
    this.#write(service + APP_SUFFIX, app);
  }

  waitingAuthors(service: string): WaitingAuthors {
    const text = tolerating(["ENOENT"], () => readFileSync(join(this.folder, service + AUTHORS_SUFFIX), "latin1"));
    return text === undefined ? "admins" : text === "limited" ? text : "mixed";
  }

  /** Records who is about to change a service's pending settings. Throws like `replaceFile`. */
  addWaitingAuthor(service: string, isLimited: boolean): void {
    if (isLimited) return this.#write(service + AUTHORS_SUFFIX, "limited");
    if (this.waitingAuthors(service) !== "limited") return;
    // The person has chosen the application, and would read the admin's secret through it.
    rmSync(join(this.folder, service + APP_SUFFIX), { force: true });
    this.#write(service + AUTHORS_SUFFIX, "mixed");
  }

  /** Keeps a file from being pruned for the next hour. */
  touch(id: string): void {
    const now = new Date();
    utimesSync(join(this.folder, id), now, now);
  }

  /**
   * Removes old files of encrypted settings, except those that `lists` or the secrets pending a first deploy refer to.
   */
  prune(lists: ReadonlySet<string>): void {
    const names = this.names().filter((name) => !name.endsWith(RETAINED_SUFFIX));
    const waiting = this.waitingServices().flatMap((service) => {
      const settings = this.waiting(service)?.settings;
      return settings === undefined ? [] : [...SUFFIXES.map((suffix) => service + suffix), settings];
    });
    const needed = new Set(
      names.filter((name) => lists.has(name) || waiting.includes(name)).flatMap((id) => {
        const list = this.list(id);
        return [id, ...(list === undefined ? [] : envelopesOf(list))];
      }),
    );
    for (const name of names) {
      const path = join(this.folder, name);
      if (!needed.has(name) && isOld(statSync(path))) rmSync(path);
    }
  }

  #write(name: string, bytes: Uint8Array | string): void {
    mkdirSync(this.folder, { recursive: true, mode: FOLDER_MODE });
    replaceFile(join(this.folder, name), bytes);
  }
}

function isOld({ mtimeMs }: Stats, ageMs: number = FORGOTTEN_AGE_MS_MIN): boolean {
  return Date.now() - mtimeMs >= ageMs;
}

/** Decodes an envelope list. Returns undefined if the bytes are missing, malformed or do not match `id`. */
export function asList(bytes: Uint8Array | undefined, id: string): EnvelopeList | undefined {
  return bytes === undefined || hashOf(bytes) !== id ? undefined : ifWellFormed(() => decodeEnvelopeList(bytes));
}

/** Decodes an envelope. Returns undefined if the bytes are missing, malformed or do not match `id`. */
export function asEnvelope(bytes: Uint8Array | undefined, id: string): Envelope | undefined {
  const envelope = bytes && ifWellFormed(() => Envelope.decode(bytes));
  return envelope?.id === id ? envelope : undefined;
}

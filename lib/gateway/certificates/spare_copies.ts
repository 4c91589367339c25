/**
 * Spare copies of the certificate records, with which a new public node replaces the last one without an order.
 *
 * Few nodes keep them, because they have private keys: the authorities that are not public, through which a new node joins
 * anyway. If only a recovery key could admit that node, two other nodes keep them. Without either, no node can join, and
 * only the backup has them. A public node asks every node once, because the choice may have changed since the loss.
 * Once a keeper has the copies, the public node tells all other nodes to delete theirs.
 */
import { CellError, mapConcurrent, MINUTE, SECOND, toCellError } from "../../base/mod.ts";
import { CERTIFICATE_BATCH_MAX, type PeerApi } from "../../cluster/peer_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import type { Certificate } from "./certificate.ts";
import type { RecordStore } from "./record_store.ts";
import type { CheckedRecord, RecordText } from "./records.ts";

/** How many nodes keep the copies if a recovery key is the only other authority. One of them may be lost too. */
const KEEPERS_MAX = 2;
/** Changes are sent at once, so this interval only refills a keeper that has lost its files. */
const CHECK_MS = 1 * MINUTE;
const RETRY_MS = 3 * SECOND;
/** How long a node without records holds its orders back for a live node that does not answer. */
const ANSWER_MS_MAX = 20 * SECOND;
const PEERS_AT_ONCE = 16;

/** Another node that is not public. */
export interface SparePeer {
  readonly id: string;
  readonly name: string;
  readonly isLive: boolean;
  readonly isAuthority: boolean;
  readonly isLaptop: boolean;
  /** Why no records may pass between it and this node, as a phrase that follows its name. */
  readonly obstacle: string | undefined;
  agent(): Pick<PeerApi, "spareCertificateVersions" | "exchangeSpareCertificates" | "dropSpareCertificates">;
}

/** The dependencies of `SpareCopies`. */
export interface SpareCopiesOptions {
  peers(): readonly SparePeer[];
  hasRecoveryKey(): boolean;
  wallMs(): number;
  steadyMs(): number;
  log(line: string): void;
}

/** The progress with one peer. */
interface Contact {
  readonly firstAtMs: number;
  hasFetched: boolean;
  /** The revision of this node's records that was last sent, or failed to be. */
  revision: number;
  dueAtMs: number;
  error: string | undefined;
  /** When the peer may be told to delete its copies, if it is no keeper; infinite while it has none. */
  dropAtMs: number;
}

/** The public node's side: fetches the spare copies that exist, and keeps those of the keepers current. */
export class SpareCopies {
  readonly #contacts = new Map<string, Contact>();
  readonly #beganEmpty: boolean;
  #running: Promise<void> = Promise.resolve();
  #next: Promise<void> | undefined;

  constructor(private readonly store: RecordStore, private readonly options: SpareCopiesOptions) {
    this.#beganEmpty = store.byKey.size === 0;
  }

  /** Whether a node that has not answered yet may have the certificates, so that an order has to wait. */
  get areAwaited(): boolean {
    return this.#beganEmpty && this.#reachable().some((peer) => {
      const { hasFetched, firstAtMs } = this.#contactWith(peer);
      return !hasFetched && this.options.steadyMs() < firstAtMs + ANSWER_MS_MAX;
    });
  }

  /** Resolves after a round of the due exchanges that has begun after this call. Never throws. */
  work(): Promise<void> {
    return this.#next ??= this.#running = this.#running.then(async () => {
      this.#next = undefined;
      const keepers = new Set(this.#keepers().map(({ id }) => id));
      await mapConcurrent(this.#reachable(), PEERS_AT_ONCE, (peer) => this.#exchangeIfDue(peer, keepers.has(peer.id)));
      if (!this.#areSafe(keepers)) return;
      const others = this.#reachable().filter(({ id }) => !keepers.has(id));
      await mapConcurrent(others, PEERS_AT_ONCE, (peer) => this.#dropIfDue(peer));
    });
  }

  /** Names the nodes that should keep the copies, if none of them can. */
  findings(): KnownFinding[] {
    const keepers = this.#keepers();
    const reasons = keepers.flatMap(({ id, name, obstacle }) => {
      const reason = obstacle ?? this.#contacts.get(id)?.error;
      return reason === undefined ? [] : [`${name} ${reason}`];
    });
    if (keepers.length === 0 || reasons.length < keepers.length || this.store.byKey.size === 0) return [];
    const text = `no node keeps a spare copy of the certificates: ${reasons.join("; ")}`;
    return [{ code: "certificates-not-spared", service: "gateway", text }];
  }

  /** Absent nodes count, so that an outage spreads no keys to further nodes. */
  #keepers(): SparePeer[] {
    const peers = this.options.peers();
    const authorities = peers.filter(({ isAuthority }) => isAuthority);
    if (authorities.length > 0 || !this.options.hasRecoveryKey()) return authorities;
    const rankOf = ({ obstacle, id }: SparePeer): string => `${Number(obstacle !== undefined)} ${id}`;
    return peers.filter(({ isLaptop }) => !isLaptop).sort((one, other) => rankOf(one) < rankOf(other) ? -1 : 1)
      .slice(0, KEEPERS_MAX);
  }

  #reachable(): SparePeer[] {
    return this.options.peers().filter(({ isLive, obstacle }) => isLive && obstacle === undefined);
  }

  #contactWith({ id }: SparePeer): Contact {
    const firstAtMs = this.options.steadyMs();
    const fresh = { firstAtMs, hasFetched: false, revision: -1, dueAtMs: 0, error: undefined, dropAtMs: Infinity };
    return this.#contacts.getOrInsert(id, fresh);
  }

  /** Whether this node's disk has all its records, and one of the keepers too if there are any. */
  #areSafe(keepers: ReadonlySet<string>): boolean {
    const isCurrent = (id: string): boolean => {
      const contact = this.#contacts.get(id);
      return contact?.revision === this.store.revision && contact.error === undefined;
    };
    return this.store.diskError === undefined && (keepers.size === 0 || keepers.values().some(isCurrent));
  }

  async #dropIfDue(peer: SparePeer): Promise<void> {
    const contact = this.#contactWith(peer);
    if (!contact.hasFetched || this.options.steadyMs() < contact.dropAtMs) return;
    // If the peer becomes a keeper again, it gets the copies at once.
    contact.revision = -1;
    try {
      await peer.agent().dropSpareCertificates();
      contact.dropAtMs = Infinity;
    } catch (error) {
      contact.dropAtMs = this.options.steadyMs() + CHECK_MS;
      this.options.log(`warn: ${peer.name} still has spare copies of the certificates: ${toCellError(error).message}`);
    }
  }

  async #exchangeIfDue(peer: SparePeer, isKeeper: boolean): Promise<void> {
    const { store, options: { steadyMs, wallMs } } = this;
    const contact = this.#contactWith(peer);
    const isDue = steadyMs() >= contact.dueAtMs;
    if (!(isKeeper ? isDue || contact.revision !== store.revision : isDue && !contact.hasFetched)) return;
    if (isKeeper) contact.revision = store.revision;
    try {
      const theirs = await peer.agent().spareCertificateVersions();
      const versions = new Map(theirs.map(({ key, version }) => [key, version]));
      // A later fetch would bring back the records that this node has forgotten.
      const wanted = contact.hasFetched ? [] : theirs.filter((one) => store.lacks(one)).map(({ key }) => key);
      const offered = [...isKeeper ? store.byKey.values() : []]
        .filter((one) => isWorthKeeping(one, wallMs()) && one.version > (versions.get(one.key) ?? "")).map(textOf);
      if (theirs.length + offered.length > 0) contact.dropAtMs = 0;
      while (wanted.length + offered.length > 0) {
        const [records, keys] = [offered.splice(0, CERTIFICATE_BATCH_MAX), wanted.splice(0, CERTIFICATE_BATCH_MAX)];
        await store.merge(await peer.agent().exchangeSpareCertificates(records, keys));
      }
      Object.assign(contact, { hasFetched: true, dueAtMs: steadyMs() + CHECK_MS, error: undefined });
    } catch (error) {
      Object.assign(contact, { dueAtMs: steadyMs() + RETRY_MS, error: `fails: ${toCellError(error).message}` });
    }
  }
}

/** The other node's side. See `PeerApi.spareCertificateVersions`. */
export function spareVersions(store: RecordStore, nowMs: number): Pick<RecordText, "key" | "version">[] {
  return [...store.byKey.values()].filter((one) => isWorthKeeping(one, nowMs))
    .map(({ key, version }) => ({ key, version }));
}

/** Deletes a keeper's expired certificates, which would fill its store. A public node forgets its own. */
export function forgetExpired(store: RecordStore, nowMs: number): void {
  for (const record of store.all("issued")) if (!isWorthKeeping(record, nowMs)) store.forget(record.key);
}

/** Deletes all records of a node that is not public. Throws FAILED_PRECONDITION if a file stays. */
export async function dropSpares(store: RecordStore): Promise<void> {
  for (const key of [...store.byKey.keys()]) store.forget(key);
  await store.flush();
  if (store.diskError === undefined) return;
  throw new CellError("FAILED_PRECONDITION", `deleting the spare copies of certificates: ${store.diskError}`);
}

/** See `PeerApi.exchangeSpareCertificates`. */
export async function answerSpares(
  store: RecordStore,
  records: readonly RecordText[],
  wanted: readonly string[],
): Promise<RecordText[]> {
  await store.merge(records);
  return wanted.flatMap((key) => store.byKey.get(key) ?? []).map(textOf);
}

/** Attempts and challenges are left out: the failures at the old address must not delay an order at the new one. */
function isWorthKeeping({ kind, value }: CheckedRecord, nowMs: number): boolean {
  return kind === "issued" ? (value as Certificate).notAfterMs > nowMs : kind === "own" || kind === "account";
}

function textOf({ key, version, json }: RecordText): RecordText {
  return { key, version, json };
}

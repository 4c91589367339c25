import { mapConcurrent, MINUTE, SECOND, toCellError } from "../../base/mod.ts";
import { CERTIFICATE_BATCH_MAX, type PeerApi } from "../../cluster/peer_api/mod.ts";
import type { RecordStore } from "./record_store.ts";
import type { RecordText } from "./records.ts";

/**
 * The interval at which public nodes sync their certificate records. Changes are sent at once, so the periodic sync
 * only repairs the effects of a partition.
 */
const EXCHANGE_MS = 1 * MINUTE;
const RETRY_MS = 3 * SECOND;
const PEERS_AT_ONCE = 16;

/** Another node that runs a gateway, and so may be public. */
export interface PeerGateway {
  readonly id: string;
  readonly name: string;
  /** Whether this node's `managers` setting allows the peer to manage it. Only such peers get certificate records. */
  readonly isManager: boolean;
  agent(): Pick<PeerApi, "certificateVersions" | "exchangeCertificates">;
}

/** Synchronizes the certificate records of the public nodes. */
export class RecordExchange {
  /** The ids of the other public nodes that answered the last exchange. */
  peers: readonly string[] = [];
  /** The names of the public nodes with which no certificates are shared, because a `managers` setting forbids it. */
  excluded: readonly string[] = [];
  #asked = "";
  #dueAtMs = -Infinity;
  #running: Promise<void> = Promise.resolve();
  #next: Promise<void> | undefined;

  constructor(
    private readonly store: RecordStore,
    private readonly gateways: () => readonly PeerGateway[],
    private readonly steadyMs: () => number,
  ) {}

  /** Runs an exchange if its time has come, or if a gateway has come or gone. */
  async runIfDue(): Promise<void> {
    if (this.steadyMs() >= this.#dueAtMs || idsOf(this.gateways()) !== this.#asked) await this.run();
  }

  /** Resolves after an exchange with all public nodes that has begun after this call. Never throws. */
  run(): Promise<void> {
    return this.#next ??= this.#running = this.#running.then(() => {
      this.#next = undefined;
      return this.#exchangeWithAll();
    });
  }

  /** See `PeerApi.certificateVersions`. */
  versions(): { key: string; version: string }[] {
    return [...this.store.byKey.values()].map(({ key, version }) => ({ key, version }));
  }

  /** See `PeerApi.exchangeCertificates`. */
  async answer(records: readonly RecordText[], wanted: readonly string[]): Promise<RecordText[]> {
    await this.store.merge(records);
    return this.#textsOf(wanted);
  }

  async #exchangeWithAll(): Promise<void> {
    const gateways = this.gateways();
    this.#asked = idsOf(gateways);
    this.#dueAtMs = this.steadyMs() + EXCHANGE_MS;
    const peers: string[] = [];
    const excluded: string[] = [];
    await mapConcurrent(gateways, PEERS_AT_ONCE, async (gateway) => {
      try {
        const theirs = await gateway.agent().certificateVersions();
        if (!gateway.isManager) return void excluded.push(gateway.name);
        await this.#exchange(gateway, theirs);
        peers.push(gateway.id);
      } catch (error) {
        const { code } = toCellError(error);
        if (code === "PERMISSION_DENIED") excluded.push(gateway.name);
        // Retry after any error but NOT_FOUND, which means that the node is not public.
        else if (code !== "NOT_FOUND") this.#dueAtMs = this.steadyMs() + RETRY_MS;
      }
    });
    this.peers = peers;
    this.excluded = excluded.sort();
  }

  async #exchange(gateway: PeerGateway, theirs: readonly { key: string; version: string }[]): Promise<void> {
    const versions = new Map(theirs.map(({ key, version }) => [key, version]));
    const wanted = theirs.filter((record) => this.store.lacks(record)).map(({ key }) => key);
    const offered = this.versions().flatMap(({ key, version }) => version > (versions.get(key) ?? "") ? [key] : []);
    while (wanted.length + offered.length > 0) {
      const records = this.#textsOf(offered.splice(0, CERTIFICATE_BATCH_MAX));
      await this.store.merge(
        await gateway.agent().exchangeCertificates(records, wanted.splice(0, CERTIFICATE_BATCH_MAX)),
      );
    }
  }

  #textsOf(keys: readonly string[]): RecordText[] {
    return keys.flatMap((key) => this.store.byKey.get(key) ?? []).map(({ key, version, json }) => ({
      key,
      version,
      json,
    }));
  }
}

function idsOf(gateways: readonly PeerGateway[]): string {
  return gateways.map(({ id }) => id).sort().join();
}

/**
 * Lets the cluster's backup hold the settings of services that its writer may not run. A reader wraps the key of each
 * envelope for the backup's public key, which no node can use, and a restore wraps it again for the restored node.
 *
 * Such a grant has the writer's id and name. Nobody can check whose public key the writer has named, so `cell secret ls`
 * must list the writer as a reader.
 */
import { CellError } from "../../base/mod.ts";
import type { ArtifactSet, ClusterPort } from "./cluster_interface.ts";
import type { Fetcher } from "./fetcher.ts";
import type { SealKey } from "./node_seal_key.ts";
import type { Envelope } from "./secret_envelope.ts";
import { envelopesOf } from "./secret_envelope_list.ts";
import { asEnvelope, EnvelopeStore } from "./secret_envelope_store.ts";

/** The grants for the backup, as a reader gives them and as the writer collects them. */
export class BackupGrants {
  constructor(
    private readonly cluster: ClusterPort,
    private readonly store: EnvelopeStore,
    private readonly key: SealKey,
    private readonly fetcher: Fetcher,
    /** Whether an envelope belongs to a release that can still start. */
    private readonly isNeeded: (service: string, envelope: string) => boolean,
  ) {}

  /** Implements `PeerApi.sealedForBackup`. The caller must have checked that `writer` writes the backup. */
  serve(id: string, writer: string, publicKey: Uint8Array): Uint8Array {
    const envelope = this.store.envelope(id);
    const node = this.cluster.others().find((other) => other.id === writer);
    if (envelope === undefined || node === undefined || !this.isNeeded(envelope.service, id)) return new Uint8Array();
    const isKnown = envelope.readers.some((reader) => reader.id === writer);
    if (!envelope.shareWith({ ...node, sealKey: publicKey }, this.key)) return new Uint8Array();
    if (!isKnown) this.store.putEnvelope(envelope);
    return envelope.encode();
  }

  /** Whether a restore of this node's files, with the backup's key, could open the settings that a release needs. */
  covers({ service, settings }: ArtifactSet, publicKey: Uint8Array): boolean {
    if (settings === undefined) return true;
    const list = this.store.list(settings);
    return list?.service === service && envelopesOf(list).every((id) => {
      const envelope = this.store.envelope(id);
      return envelope !== undefined && (this.#isCovered(envelope, publicKey) || !this.isNeeded(service, id));
    });
  }

  /** Fetches the settings of a release, and asks their readers for the missing grants. Throws UNAVAILABLE. */
  async collect(artifacts: ArtifactSet, publicKey: Uint8Array): Promise<void> {
    const { service, settings } = artifacts;
    if (settings === undefined || this.covers(artifacts, publicKey)) return;
    const sources = this.fetcher.sourcesOf(artifacts);
    for (const id of envelopesOf(await this.fetcher.list(service, settings, sources))) {
      const envelope = await this.fetcher.envelope(service, id, sources);
      if (this.#isCovered(envelope, publicKey) || !this.isNeeded(service, id)) continue;
      const readers = [...envelope.readers, ...this.cluster.readersOf(service)].map((reader) => reader.id);
      await this.#askAny(sources.map((node) => node.id).filter((node) => readers.includes(node)), id, publicKey);
    }
  }

  async #askAny(nodes: readonly string[], id: string, publicKey: Uint8Array): Promise<void> {
    for (const node of nodes) {
      // The node may not know the release yet.
      const [answer] = await Promise.allSettled([this.cluster.peer(node).sealedForBackup(id, publicKey)]);
      const granted = answer.status === "fulfilled" ? asEnvelope(answer.value, id) : undefined;
      if (!granted?.isSealedFor(publicKey)) continue;
      // The answer wins over a stored grant for an earlier key of the backup.
      const own = this.store.envelope(id);
      if (own !== undefined) granted.merge(own, this.key);
      return this.store.putEnvelope(granted);
    }
    throw new CellError("UNAVAILABLE", "no node that can read them has sealed them for the backup", {
      retryable: true,
    });
  }

  #isCovered(envelope: Envelope, publicKey: Uint8Array): boolean {
    return envelope.isSealedFor(this.key.publicKey) || envelope.isSealedFor(publicKey);
  }
}

/** Hands the backup's grants to the restored node. `folder` is laid out like `sealed/`. */
export function takeBackupGrants(folder: string, backup: SealKey, node: SealKey): void {
  const store = new EnvelopeStore(folder);
  for (const envelope of store.envelopes()) if (regrant(envelope, backup, node.publicKey)) store.putEnvelope(envelope);
}

/** Copies all that `node` can open from the folder `from` to `to`, sealed for `publicKey` in its place. */
export function grantAll(
  { from, to }: { readonly from: string; readonly to: string },
  node: SealKey,
  publicKey: Uint8Array,
): void {
  const target = new EnvelopeStore(to);
  for (const envelope of new EnvelopeStore(from).envelopes()) {
    if (regrant(envelope, node, publicKey)) target.putEnvelope(envelope);
  }
}

/** Whether an envelope in `folder` names `publicKey` as a reader. */
export function areSealedFor(folder: string, publicKey: Uint8Array): boolean {
  return [...new EnvelopeStore(folder).envelopes()].some((envelope) => envelope.isSealedFor(publicKey));
}

/**
 * Copies the variables from the folder `from` to `to`, sealed for `backup` in place of `node`. Returns the
 * settings that `backup` then opens whole, because they have no secrets.
 */
export function grantVariables(
  { from, to }: { readonly from: string; readonly to: string },
  node: SealKey,
  backup: SealKey,
): Set<string> {
  const store = new EnvelopeStore(from);
  const whole = new Set<string>();
  for (const id of store.names()) {
    const list = store.list(id);
    const envelope = list?.env === undefined ? undefined : store.envelope(list.env);
    if (envelope === undefined || !regrant(envelope, node, backup.publicKey)) continue;
    new EnvelopeStore(to).putEnvelope(envelope);
    if (list!.secrets.length === 0) whole.add(id);
  }
  return whole;
}

/** Gives the grant of `own` to the owner of `publicKey`, under the same reader's name. Returns whether it did. */
export function regrant(envelope: Envelope, own: SealKey, publicKey: Uint8Array): boolean {
  const reader = envelope.readers.find(({ sealKey }) => Buffer.compare(sealKey, own.publicKey) === 0);
  return reader !== undefined && envelope.shareWith({ ...reader, sealKey: publicKey }, own);
}

import { createReadStream, mkdirSync, statfsSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { CellError, formatSize, KIB, MIB, toCellError } from "../base/mod.ts";
import { ACKNOWLEDGEMENTS, NUMBERED_EVENTS, SYNC_MESSAGE } from "../events/mod.ts";
import { obeys } from "../fleet/mod.ts";
import { removedAtEnd } from "../host/sys/mod.ts";
import { type Certificate, nodeIdOf, shortId, verifyNodeSignature } from "../net/identity/mod.ts";
import type { BundleReport } from "../service/agent_api/mod.ts";
import { type Header, readBundle } from "./bundle_file.ts";
import { ownCertificateWarnings } from "./certificate_warnings.ts";
import { emptyReport } from "./export_bundle.ts";
import { decodePart, type Part, type Summary } from "./parts.ts";
import { readSummary, updateSummary } from "./peer_summaries.ts";
import type { BundlePorts } from "./ports.ts";

/** The maximum size of a bundle's records, which wait in memory. Each offer counts as at least `OFFER_BYTES_MIN`. */
const RECORDS_BYTES_MAX = 64 * MIB;
const OFFER_BYTES_MIN = 16 * KIB;

type Parts = AsyncGenerator<Part, void, void>;

/** Imports one bundle. Imports must not overlap, since they share a file. */
export class BundleImport {
  #sender!: Certificate;
  readonly #report = emptyReport("");
  /** The offers of records. They are applied after the packages, or the fleet would look for those on other nodes. */
  readonly #offers: Uint8Array[] = [];

  constructor(private readonly ports: BundlePorts) {}

  /** Verifies the bundle while it copies it to the disk, and then applies the copy. */
  async run(bytes: AsyncIterable<Uint8Array>): Promise<BundleReport> {
    const { folder } = this.ports;
    const copy = join(folder, "importing");
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    using _ = removedAtEnd(copy);
    let recordsBytes = 0;
    for await (const part of this.#parts(this.#copying(bytes, copy))) {
      if (part.kind !== "records") continue;
      recordsBytes += Math.max(part.bytes.length, OFFER_BYTES_MIN);
      if (recordsBytes > RECORDS_BYTES_MAX) throw tooLarge(`${formatSize(RECORDS_BYTES_MAX)} of records`);
      this.#offers.push(part.bytes);
    }
    this.#report.node = this.#sender.name;
    await this.#apply(this.#parts(createReadStream(copy)));
    this.#report.warnings.push(...ownCertificateWarnings(this.ports.cluster));
    return this.#report;
  }

  get #senderId(): string {
    return nodeIdOf(this.#sender.publicKey);
  }

  async *#copying(bytes: AsyncIterable<Uint8Array>, path: string): AsyncGenerator<Uint8Array, void, void> {
    await using file = await open(path, "w", 0o600);
    // The content needs the other half when it is stored.
    const { bavail, bsize } = statfsSync(path);
    const bytesMax = bavail * bsize / 2;
    for await (const piece of bytes) {
      this.#report.bytes += piece.length;
      if (this.#report.bytes > bytesMax) throw tooLarge(`${formatSize(bytesMax)}, half of the free disk space`);
      await file.appendFile(piece);
      yield piece;
    }
  }

  async *#parts(bytes: AsyncIterable<Uint8Array>): Parts {
    const verifierOf = (header: Header) => {
      const { publicKey } = this.#sender = this.#verifySender(header);
      return (signed: Uint8Array, signature: Uint8Array): boolean => verifyNodeSignature(publicKey, signed, signature);
    };
    for await (const content of readBundle(bytes, this.ports.sealKey, verifierOf)) yield decodePart(content);
  }

  #verifySender({ cluster: clusterId, receiver, certificate, roots }: Header): Certificate {
    const { cluster } = this.ports;
    const { identity } = cluster;
    if (clusterId !== identity.clusterId || receiver.id !== identity.nodeId) {
      const of = clusterId === identity.clusterId ? "" : " of another cluster";
      const message = `the bundle is for the node ${receiver.name} (${shortId(receiver.id)})${of}, and this is ` +
        `${identity.name} (${shortId(identity.nodeId)}). Import it there`;
      throw new CellError("FAILED_PRECONDITION", message);
    }
    return cluster.verifySender(certificate, roots);
  }

  async #apply(parts: Parts): Promise<void> {
    const { cluster, fleet, view, artifacts, events } = this.ports;
    const report = this.#report;
    const sender = { id: this.#senderId, name: this.#sender.name };
    const { value: summary } = await parts.next();
    if (summary?.kind !== "summary") {
      throw new CellError("INVALID_ARGUMENT", "the bundle does not begin with a summary");
    }
    cluster.noteExchange(sender.id, sender.name);
    await this.#takeSummary(summary);
    // On a link, only a manager may make this node store artifacts. Those of any other node count only once the records
    // show that a manager has deployed them.
    const isManager = obeys(view.self, sender);
    if (!isManager) report.records = view.offers.take(this.#offers.splice(0));
    const isKept = (hash: string): boolean =>
      fleet.releaseArtifacts()!.some((release) => release.package === hash || release.settings === hash);
    const wantedFiles = new Set<string>();
    let packageFailure: unknown;
    for await (const part of parts) {
      if (part.kind === "events") report.events += await events.receive(sender.id, NUMBERED_EVENTS.decode(part.bytes));
      if (part.kind === "sealed" && (isManager || isKept(part.id) || wantedFiles.has(part.id))) {
        const { isNew, listed } = artifacts.takeFile(part.id, part.bytes);
        report.sealedFiles += Number(isNew);
        for (const id of listed) wantedFiles.add(id);
      }
      if (part.kind === "package" && (isManager || isKept(part.sha256))) {
        await this.#storePackage(part, parts).catch((error: unknown) => packageFailure ??= error);
      }
    }
    // The records of a release whose package is missing would stop its roll-out halfway. The events are stored by now.
    if (packageFailure !== undefined) throw packageFailure;
    report.records += view.offers.take(this.#offers);
    await fleet.flushed();
    report.eventsLeft = await events.heldCount();
  }

  async #takeSummary(summary: Summary): Promise<void> {
    const { folder, cluster, events } = this.ports;
    const sender = this.#senderId;
    const report = this.#report;
    const handlers = SYNC_MESSAGE.decode(summary.handlers);
    const known = readSummary(folder, sender);
    // An older bundle tells nothing about what its sender lacks now.
    const isNewest = summary.number > known.received;
    cluster.takeRevocations(summary.revocations);
    try {
      report.isRenewal = summary.renewal !== null && cluster.takeRenewal(summary.renewal);
    } catch (error) {
      report.warnings.push(`its certificate for this node is refused: ${toCellError(error).message}`);
    }
    events.learnHandlers(sender, handlers);
    const acknowledgements = ACKNOWLEDGEMENTS.decode(summary.acknowledgements);
    report.acknowledged = await events.acknowledge(sender, acknowledgements, isNewest ? summary.seen : 0);
    if (!isNewest) return;
    updateSummary(folder, sender, {
      sent: Math.max(known.sent, summary.seen),
      received: summary.number,
      reaches: summary.reaches,
      records: summary.records,
      artifacts: summary.artifacts,
      handlers: handlers.versions,
      certificate: this.#sender.der.toBase64(),
      renewalRequest: summary.renewalRequest.toBase64(),
    });
  }

  /** Stores a package from the pieces that follow in `parts`. The caller skips the pieces that this leaves unread. */
  async #storePackage({ service, sha256, base }: Extract<Part, { kind: "package" }>, parts: Parts): Promise<void> {
    const { packages } = this.ports.artifacts;
    if (await packages.isWhole(sha256)) return;
    if (base !== null && !packages.has(base)) {
      throw new CellError(
        "FAILED_PRECONDITION",
        `the bundle has only the changes of ${service} since a release that this node no longer has. Its events are ` +
          `imported, and its releases are not. Export a bundle for ${this.#sender.name}: its next one will be complete`,
      );
    }
    async function* pieces(): AsyncGenerator<Uint8Array, void, void> {
      while (true) {
        const { value: part } = await parts.next();
        if (part?.kind !== "piece" || part.bytes.length === 0) return;
        yield part.bytes;
      }
    }
    await packages.store(sha256, pieces(), base ?? undefined);
    if (!this.#report.packages.includes(service)) this.#report.packages.push(service);
  }
}

function tooLarge(limit: string): CellError {
  const message = `the bundle has more than ${limit}. Nothing of it was applied. Export smaller ones with --max-size`;
  return new CellError("FAILED_PRECONDITION", message);
}

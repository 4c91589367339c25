import { CellError, formatSize, sum } from "../base/mod.ts";
import { ACKNOWLEDGEMENTS, NUMBERED_EVENTS, type OutgoingHead, SYNC_MESSAGE, takePage } from "../events/mod.ts";
import type { MemberNode } from "../fleet/mod.ts";
import { readCertificate } from "../net/identity/mod.ts";
import type { BundlePiece, BundleReport } from "../service/agent_api/mod.ts";
import { BundleWriter, compress, END_BYTES } from "./bundle_file.ts";
import { nearEndOf, ownCertificateWarnings } from "./certificate_warnings.ts";
import { type MissingRelease, missingReleases, ownArtifacts } from "./missing_releases.ts";
import { encodePart, type Part, type Summary } from "./parts.ts";
import { type PeerSummary, readSummary, updateSummary } from "./peer_summaries.ts";
import type { BundlePorts } from "./ports.ts";

/** The bytes that a frame and a part add to a page of events. */
const PAGE_OVERHEAD_BYTES = 80;

type Pieces = AsyncGenerator<BundlePiece, void, void>;

/**
 * Writes one bundle, the most urgent first: the summary with acknowledgements and certificates, then records and
 * secrets, then unsent events by priority, then releases with new packages, and last the events that an earlier bundle
 * had. A part that does not fit is left out.
 */
export class BundleExport {
  readonly #known: PeerSummary;
  readonly #knownRecords: ReadonlySet<number>;
  readonly #number: number;
  readonly #writer: BundleWriter;
  readonly #report: BundleReport;

  constructor(
    private readonly ports: BundlePorts,
    private readonly peer: MemberNode,
    private readonly bytesMax: number,
  ) {
    const { identity } = ports.cluster;
    this.#known = readSummary(ports.folder, peer.id);
    this.#knownRecords = new Set(this.#known.records);
    // The clock keeps the numbers growing if this node is restored from a backup.
    this.#number = Math.max(this.#known.sent + 1, Date.now());
    const header = {
      cluster: identity.clusterId,
      receiver: { id: peer.id, name: peer.name },
      certificate: identity.certificate.der,
      roots: ports.cluster.roots(),
    };
    this.#writer = new BundleWriter(header, peer.spec!.sealKey, (bytes) => identity.sign(bytes));
    this.#report = { ...emptyReport(peer.name), bytes: this.#writer.start.length + END_BYTES };
  }

  /** Throws INVALID_ARGUMENT if not even the summary fits. */
  async *pieces(): Pieces {
    const { ports, peer } = this;
    const summary = compress(encodePart(await this.#summary()));
    if (!this.#fits([summary])) {
      const least = this.#report.bytes + sizeOf([summary]);
      throw new CellError(
        "INVALID_ARGUMENT",
        `--max-size: a bundle for ${peer.name} needs at least ${least} bytes now`,
      );
    }
    updateSummary(ports.folder, peer.id, { sent: this.#number });
    yield { kind: "bytes", bytes: this.#writer.start };
    yield this.#frame(summary);

    const report = this.#report;
    report.warnings.push(...ownCertificateWarnings(ports.cluster));
    const { missing, failures } = await missingReleases(ports, peer.id, this.#known);
    for (const [service, why] of failures) report.warnings.push(`the release of ${service} is left out: ${why}`);
    yield* this.#records(new Set([...missing.map(({ service }) => service), ...failures.keys()]));
    for (const release of missing.filter(({ packages }) => packages.length === 0)) yield* this.#release(release);
    const heads = await ports.events.outgoing(peer.id, this.#known.reaches);
    yield* this.#events(heads.filter(({ sentIn }) => sentIn === 0));
    for (const release of missing.filter(({ packages }) => packages.length > 0)) yield* this.#release(release);
    yield* this.#events(heads.filter(({ sentIn }) => sentIn > 0));
    report.eventsLeft = heads.length - report.events;
    yield { kind: "bytes", bytes: this.#writer.end() };
    ports.cluster.noteExchange(peer.id, peer.name);
    yield { kind: "report", report: this.#report };
  }

  async #summary(): Promise<Summary> {
    const { ports: { cluster, fleet, view, events }, peer } = this;
    const renewal = await this.#renewal();
    this.#report.isRenewal = renewal !== null;
    return {
      kind: "summary",
      number: this.#number,
      seen: this.#known.received,
      reaches: fleet.nodes().filter(({ id, isLive }) => isLive && id !== view.self.id).map(({ id }) => id),
      records: view.offers.fingerprints(),
      artifacts: ownArtifacts(this.ports),
      handlers: SYNC_MESSAGE.encode(events.handlersFor(this.#known.handlers)),
      acknowledgements: ACKNOWLEDGEMENTS.encode(await events.acknowledgementsFor(peer.id)),
      revocations: cluster.revocations(),
      renewalRequest: cluster.renewalRequest(),
      renewal,
    };
  }

  async #renewal(): Promise<string | null> {
    const { ports: { cluster }, peer: { name } } = this;
    if (this.#known.certificate === "") {
      const warning =
        `no bundle of ${name} has arrived yet. Without one, its certificate cannot be renewed, and ends ` +
        `within 90 days. On ${name}: cell bundle export --for ${cluster.identity.name} FILE`;
      if (cluster.isAuthority) this.#report.warnings.push(warning);
      return null;
    }
    const certificate = Uint8Array.fromBase64(this.#known.certificate);
    const renewal = await cluster.renewIfDue(certificate, Uint8Array.fromBase64(this.#known.renewalRequest));
    const day = nearEndOf(readCertificate(certificate));
    if (renewal === undefined && day !== undefined) {
      const how = cluster.isAuthority
        ? `Import a newer bundle of ${name}`
        : "Only the bundles of an authority renew it";
      this.#report.warnings.push(`the last known certificate of ${name} ends on ${day}. ${how}`);
    }
    return renewal ?? null;
  }

  /** Writes the records that the peer lacks, except those of the services whose records travel with their release. */
  *#records(withRelease: ReadonlySet<string>): Generator<BundlePiece, void, void> {
    const offers = this.ports.view.offers.offers(this.#knownRecords, (service) => !withRelease.has(service));
    for (const { bytes, count } of offers) {
      const offer = compress(encodePart({ kind: "records", bytes }));
      if (!this.#fits([offer])) {
        this.#report.warnings.push(`${count} of the cluster's records did not fit: they need ${offer.length} bytes`);
        continue;
      }
      this.#report.records += count;
      yield this.#frame(offer);
    }
  }

  /** Writes a release whole or not at all: its packages, its settings, and then its records. */
  async *#release({ service, sealed, packages, warnings }: MissingRelease): Pieces {
    const report = this.#report;
    const offers = this.ports.view.offers.offers(this.#knownRecords, (one) => one === service);
    const rest = [...sealed, ...offers.map(({ bytes }): Part => ({ kind: "records", bytes }))].map(encodePart).map(
      compress,
    );
    let bytes = sizeOf(rest);
    if (this.bytesMax < Infinity) {
      for await (const content of this.#archives(packages)) bytes += sizeOf([content]);
    }
    if (report.bytes + bytes > this.bytesMax) {
      report.warnings.push(`the release of ${service} did not fit: it needs ${formatSize(bytes)} in one bundle`);
      return;
    }
    for await (const content of this.#archives(packages)) yield this.#frame(content);
    if (packages.length > 0) report.packages.push(service);
    for (const content of rest) yield this.#frame(content);
    report.sealedFiles += sealed.length;
    report.records += sum(offers.map(({ count }) => count));
    report.warnings.push(...warnings);
  }

  async *#archives(packages: MissingRelease["packages"]): AsyncGenerator<Uint8Array, void, void> {
    for (const part of packages) {
      yield compress(encodePart(part));
      for await (const bytes of this.ports.artifacts.packages.read(part.sha256, part.base ?? undefined)) {
        if (bytes.length > 0) yield compress(encodePart({ kind: "piece", bytes }));
      }
      yield compress(encodePart({ kind: "piece", bytes: new Uint8Array() }));
    }
  }

  async *#events(heads: OutgoingHead[]): Pieces {
    const { ports: { events }, peer } = this;
    const report = this.#report;
    while (heads.length > 0) {
      const page = takePage(heads, this.bytesMax - report.bytes - PAGE_OVERHEAD_BYTES);
      if (page.length === 0) {
        // The receiver would only hold the handler's later events behind this one.
        const { handler, bytes, sentIn } = heads[0]!;
        if (report.events === 0 && sentIn === 0) {
          report.warnings.push(`an event for ${handler} did not fit: it needs ${bytes} bytes`);
        }
        heads = heads.filter((head) => head.handler !== handler);
        continue;
      }
      const numbered = await events.send(peer.id, page, this.#number);
      report.events += numbered.length;
      yield this.#frame(compress(encodePart({ kind: "events", bytes: NUMBERED_EVENTS.encode(numbered) })));
    }
  }

  #fits(contents: readonly Uint8Array[]): boolean {
    return this.#report.bytes + sizeOf(contents) <= this.bytesMax;
  }

  #frame(compressed: Uint8Array): BundlePiece {
    this.#report.bytes += sizeOf([compressed]);
    return { kind: "bytes", bytes: this.#writer.frame(compressed) };
  }
}

/** The report of a bundle without content. */
export function emptyReport(node: string): BundleReport {
  const counts = { bytes: 0, events: 0, eventsLeft: 0, acknowledged: 0, records: 0, sealedFiles: 0 };
  return { node, ...counts, packages: [], isRenewal: false, warnings: [] };
}

function sizeOf(contents: readonly Uint8Array[]): number {
  return sum(contents.map(({ length }) => length + END_BYTES));
}

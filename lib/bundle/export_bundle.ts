import { CellError, DAY, formatSize, sum } from "../base/mod.ts";
import { ACKNOWLEDGEMENTS, NUMBERED_EVENTS, SYNC_MESSAGE, takePage } from "../events/mod.ts";
import type { MemberNode } from "../fleet/mod.ts";
import { readCertificate } from "../net/identity/mod.ts";
import type { BundlePiece, BundleReport } from "../service/agent_api/mod.ts";
import { BundleWriter, compress, END_BYTES } from "./bundle_file.ts";
import { type MissingRelease, missingReleases, ownArtifacts } from "./missing_releases.ts";
import { encodePart, type Part, type Summary } from "./parts.ts";
import { type PeerSummary, readSummary, updateSummary } from "./peer_summaries.ts";
import type { BundlePorts } from "./ports.ts";

/** The bytes that a frame and a part add to a page of events. */
const PAGE_OVERHEAD_BYTES = 80;
/** An export warns if the receiver's certificate ends within this time, and this node cannot renew it. */
const EXPIRY_WARNING_MS = 20 * DAY;

type Pieces = AsyncGenerator<BundlePiece, void, void>;

/**
 * Writes one bundle, the most urgent first: the summary with acknowledgements and certificates, then records and
 * secrets, then events by priority, and then releases with new packages. A part that does not fit is left out.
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

    const { missing, failures } = await missingReleases(ports, peer.id, this.#known);
    for (const [service, why] of failures) this.#report.warnings.push(`the release of ${service} is left out: ${why}`);
    const apart = new Set([...missing.map(({ service }) => service), ...failures.keys()]);
    for (const { bytes, count } of ports.view.offers.offers(this.#knownRecords, (service) => !apart.has(service))) {
      const offer = compress(encodePart({ kind: "records", bytes }));
      if (this.#fits([offer])) {
        this.#report.records += count;
        yield this.#frame(offer);
      } else {this.#report.warnings.push(
          `${count} of the cluster's records did not fit: they need ${offer.length} bytes`,
        );}
    }
    for (const release of missing.filter((one) => one.package === undefined)) yield* this.#release(release);
    yield* this.#events();
    for (const release of missing.filter((one) => one.package !== undefined)) yield* this.#release(release);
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
    if (this.#known.certificate === "") return null;
    const certificate = Uint8Array.fromBase64(this.#known.certificate);
    const renewal = await cluster.renewIfDue(certificate, Uint8Array.fromBase64(this.#known.renewalRequest));
    const { notAfterMs } = readCertificate(certificate);
    // A node that reaches an authority has renewed its certificate before this time.
    if (renewal === undefined && notAfterMs - Date.now() < EXPIRY_WARNING_MS) {
      const how = cluster.isAuthority
        ? `Import a newer bundle of ${name}`
        : "Only the bundles of an authority renew it";
      const day = new Date(notAfterMs).toISOString().slice(0, 10);
      this.#report.warnings.push(`the last known certificate of ${name} ends on ${day}. ${how}`);
    }
    return renewal ?? null;
  }

  /** Writes a release whole or not at all: its package, its settings, and then its records. */
  async *#release({ service, sealed, package: archive, hasImage }: MissingRelease): Pieces {
    const report = this.#report;
    const offers = this.ports.view.offers.offers(this.#knownRecords, (one) => one === service);
    const rest = [...sealed, ...offers.map(({ bytes }): Part => ({ kind: "records", bytes }))].map(encodePart).map(
      compress,
    );
    let bytes = sizeOf(rest);
    if (archive !== undefined && this.bytesMax < Infinity) {
      for await (const content of this.#archive(archive)) bytes += sizeOf([content]);
    }
    if (report.bytes + bytes > this.bytesMax) {
      report.warnings.push(`the release of ${service} did not fit: it needs ${formatSize(bytes)} in one bundle`);
      return;
    }
    if (archive !== undefined) {
      for await (const content of this.#archive(archive)) yield this.#frame(content);
      report.packages.push(service);
    }
    for (const content of rest) yield this.#frame(content);
    report.sealedFiles += sealed.length;
    report.records += sum(offers.map(({ count }) => count));
    if (hasImage) report.warnings.push(`the image of ${service} is not in the bundle: ${report.node} has to pull it`);
  }

  async *#archive(part: Extract<Part, { kind: "package" }>): AsyncGenerator<Uint8Array, void, void> {
    yield compress(encodePart(part));
    for await (const bytes of this.ports.artifacts.packages.read(part.sha256, part.base ?? undefined)) {
      if (bytes.length > 0) yield compress(encodePart({ kind: "piece", bytes }));
    }
    yield compress(encodePart({ kind: "piece", bytes: new Uint8Array() }));
  }

  async *#events(): Pieces {
    const { ports: { events }, peer } = this;
    const report = this.#report;
    let heads = await events.outgoing(peer.id, this.#known.reaches);
    const total = heads.length;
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
    report.eventsLeft = total - report.events;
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

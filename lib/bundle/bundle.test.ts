import { expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { DAY, KIB, MIB } from "../base/mod.ts";
import { eachInFolder, rejection } from "../base/testing/mod.ts";
import { SealKey } from "../fleet/artifacts/mod.ts";
import type { MemberNode, ReleaseArtifacts } from "../fleet/mod.ts";
import { cluster } from "../net/identity/testing/mod.ts";
import * as packages from "../package/mod.ts";
import type { BundleReport } from "../service/agent_api/mod.ts";
import { BundleWriter, compress, readBundle } from "./bundle_file.ts";
import { BundleExport } from "./export_bundle.ts";
import { BundleImport } from "./import_bundle.ts";
import { decodePart, encodePart, type Part } from "./parts.ts";
import { updateSummary } from "./peer_summaries.ts";
import type { BundlePorts } from "./ports.ts";

const NEW = "1".repeat(64);
const OLD = "0".repeat(64);
const NO_BYTES = new Uint8Array();
const sealKey = new SealKey();

let folder: string;
eachInFolder((made) => void (folder = made));

const noise = (bytes: number): Uint8Array => crypto.getRandomValues(new Uint8Array(bytes));

interface Contents {
  readonly releases?: readonly Partial<ReleaseArtifacts>[];
  /** For each event of 1 KiB, the last bundle that had it. */
  readonly sentIn?: readonly number[];
  readonly certificateAgeMs?: number;
  readonly hasHeardBack?: boolean;
}

/** Exports a bundle from an authority whose packages have 4 KiB each. */
async function exportOf(
  { releases = [], sentIn = [], certificateAgeMs = 0, hasHeardBack = true }: Contents,
  bytesMax = Infinity,
): Promise<{ report: BundleReport; parts: Part[] }> {
  const { one } = await cluster(Date.now() - certificateAgeMs);
  const { other } = await cluster(Date.now());
  const peer = { id: other.nodeId, name: "mars", labels: {}, spec: { sealKey: sealKey.publicKey } } as MemberNode;
  if (hasHeardBack) updateSummary(folder, peer.id, { certificate: other.certificate.der.toBase64() });
  const heads = sentIn.map((sentIn, row) => ({ row, handler: "h", number: row, sentIn, bytes: KIB + 120 }));
  const event = { handler: "h", number: 1, previous: 0, id: "a", key: null, keyRule: "", publishedAtMs: 1 };
  const ports = {
    folder,
    cluster: {
      ...{ identity: one, isAuthority: true, renewIfDue() {}, noteExchange() {} },
      ...{ roots: () => NO_BYTES, revocations: () => NO_BYTES, renewalRequest: () => NO_BYTES },
    },
    fleet: {
      nodes: () => [peer],
      releaseArtifacts: () => releases.map((release) => ({ service: "rover", where: [], ...release })),
      isObeyedBy: () => true,
    },
    view: { self: { id: one.nodeId }, offers: { fingerprints: () => [], offers: () => [] } },
    artifacts: { hold() {}, packages: { has: () => true, read: () => [noise(4 * KIB)] } },
    events: {
      handlersFor: () => ({ versions: [], declarations: [] }),
      acknowledgementsFor: () => [],
      outgoing: () => heads,
      send: (_: string, page: unknown[]) => page.map(() => ({ ...event, payload: noise(KIB) })),
    },
  } as unknown as BundlePorts;
  using _manifest = spyOn(packages, "packageManifest").mockReturnValue({} as never);
  const pieces = await Array.fromAsync(new BundleExport(ports, peer, bytesMax).pieces());
  const bytes = Readable.from(pieces.flatMap((piece) => piece.kind === "bytes" ? [piece.bytes] : []));
  const parts = await Array.fromAsync(readBundle(bytes, sealKey, () => () => true), decodePart);
  return { report: pieces.find((piece) => piece.kind === "report")!.report, parts };
}

/** Imports a bundle of `count` equal parts, and returns the error. */
async function refusalOf(part: Part, count: number): Promise<Error> {
  const { one, other } = await cluster(Date.now());
  const receiver = { id: one.nodeId, name: one.name };
  const header = { cluster: one.clusterId, receiver, certificate: other.certificate.der, roots: NO_BYTES };
  const writer = new BundleWriter(header, sealKey.publicKey, (bytes) => other.sign(bytes));
  const content = compress(encodePart(part));
  const frames = [writer.start, ...Array.from({ length: count }, () => writer.frame(content)), writer.end()];
  const ports = { folder, sealKey, cluster: { identity: one, verifySender: () => other.certificate } };
  return await rejection(new BundleImport(ports as unknown as BundlePorts).run(Readable.from(frames)));
}

test("a small bundle has unsent events first, then new code, and then repeated events", async () => {
  const { report, parts } = await exportOf(
    { releases: [{ package: NEW }], sentIn: [0, ...Array(20).fill(1)] },
    12 * KIB,
  );
  expect(parts.map(({ kind }) => kind)).toEqual(["summary", "events", "package", "piece", "piece", "events"]);
  expect(report.events + report.eventsLeft).toBe(21);
});

test("the release that comes back after a failed trial travels too, as the base of the new one", async () => {
  const releases = [{ package: NEW }, { package: OLD, isFallback: true }, { package: "2".repeat(64) }];
  const { report, parts } = await exportOf({ releases });
  expect(parts.filter(({ kind }) => kind === "package")).toMatchObject([{ sha256: OLD }, { sha256: NEW, base: OLD }]);
  expect(report).toMatchObject({ packages: ["rover"], warnings: [] });
});

test("an export warns that no certificate is renewed while bundles go only one way", async () => {
  const { report } = await exportOf({ hasHeardBack: false });
  expect(report.warnings).toEqual([expect.stringContaining("no bundle of mars has arrived")]);
});

test("an export warns before this node's own certificate ends", async () => {
  const { report } = await exportOf({ certificateAgeMs: 75 * DAY });
  expect(report.warnings).toEqual([expect.stringContaining("the certificate of this node ends on")]);
});

test("a small file cannot fill the memory with records", async () => {
  const { message } = await refusalOf({ kind: "records", bytes: new Uint8Array(16 * MIB) }, 5);
  expect(message).toContain("of records");
});

test("the copy of a bundle cannot fill the disk", async () => {
  using _disk = spyOn(fs, "statfsSync").mockReturnValue({ bavail: 10, bsize: 4 * KIB } as never);
  const { message } = await refusalOf({ kind: "piece", bytes: noise(8 * KIB) }, 3);
  expect(message).toContain("half of the free disk space");
  expect(fs.existsSync(join(folder, "importing"))).toBeFalse();
});

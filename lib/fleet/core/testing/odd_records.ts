import type { Random } from "../../../base/sim/mod.ts";
import { mutateBytes, mutateValue } from "../../../base/testing/mod.ts";
import { encodeRules } from "../../../service/scaling_rules/mod.ts";
import { sha256OfText } from "../../sha256_of_text.ts";
import { type Author, NO_VERSION, type RecordBody, type Signed, type SizeRecord } from "../mod.ts";
import type { BodyOf } from "../record_table.ts";
import { hasAuthor, RECORD_BYTES_MAX, signRecord, siteSubject, slotSubject } from "../signed_record.ts";
import * as samples from "./sample_records.ts";

/** The node that signs odd records, and the service that they are about. */
export interface OddWriter extends Author {
  readonly service: string;
  readonly clock: number;
  /** The ids of the cluster's nodes. */
  readonly nodes: readonly string[];
  sign(bytes: Uint8Array): Uint8Array;
}

/** So few ids that unrelated records often refer to each other. */
const IDS = [NO_VERSION, samples.SAMPLE_CODE.id, samples.SAMPLE_CODE.parent, samples.SAMPLE_SIZE.id];
const CONDITIONS = [
  "_data=1",
  "_replicas!=many",
  "_before=1",
  "_species=1",
  "_lacks/python3!=1",
  "_lacks/a=b!=1",
  "a!=b",
];
const POLICY = encodeRules({ rules: { cpuTarget: 0.5, nearMs: 20, minReplicasAt: { "08-18": 2 }, timeZone: "UTC" } });

/** A body of each kind, whose fields may contradict each other. A new kind does not compile until it is listed here. */
const BODIES: { readonly [Kind in RecordBody["kind"]]: (random: Random, writer: OddWriter) => BodyOf<Kind> } = {
  code: (random) => {
    const phase = random.pick(["rolling", "rolling", "done", "undone", "removed"] as const);
    const releases = Array.from({ length: random.integer(0, 6) }, () => ({
      ...random.pick(samples.SAMPLE_CODE.releases),
      beside: random.pick([[], [1], [1, 2]]),
    }));
    const failure = phase === "undone" ? { node: "ann", reason: "it has crashed" } : undefined;
    const canary = random.pick([undefined, 0.5]);
    return { ...samples.SAMPLE_CODE, id: random.pick(IDS), phase, releases, failure, canary };
  },
  size: (random, writer) => {
    const before = sizeOf(random, writer);
    const trial = { release: random.pick(IDS), keep: before.keep, before, home: random.pick(writer.nodes) };
    return { ...sizeOf(random, writer), trial: random.pick([trial, undefined]) };
  },
  node: (random) => ({ ...samples.SAMPLE_NODE_SPEC, labels: { [mutateValue("disk", random)]: "ssd", _data: "1" } }),
  holding: (random) => ({
    ...samples.SAMPLE_NODE_STATUS,
    release: random.pick(IDS),
    hasLease: random.withProbability(0.5),
    attempt: { release: random.pick(IDS), state: random.pick(["standby", "skipped", "failed"]), reason: "why" },
    copy: random.pick([undefined, { epoch: 1, state: random.pick(["owner", "ready", "behind", "detached"] as const) }]),
  }),
  "code-conflict": () => ({ ...samples.SAMPLE_CONFLICT, kind: "code-conflict" }),
  "size-conflict": (random) => ({ ...samples.SAMPLE_CONFLICT, kind: "size-conflict", winner: random.pick(IDS) }),
  note: () => ({ kind: "note", bytes: new Uint8Array(80).fill(1) }),
  secret: (_, { service }) => ({ ...samples.SAMPLE_SECRET, service }),
  site: (_, { service }) => ({
    ...{ kind: "site", service, host: "shop.internal", path: "/", methods: "/api" } as const,
    ...{ isKept: true, isWithdrawn: false, sinceMs: 1 },
  }),
  app: (random, writer) => ({
    ...{ kind: "app", service: writer.service, app: "shop", isPending: random.withProbability(0.5) } as const,
    ...{ life: 0, deploy: 1, step: 0, release: 1, sizing: sizeOf(random, writer) },
  }),
  extension: () => samples.SAMPLE_EXTENSION,
};

/** Returns one correctly signed record of each kind. Most have odd values, and some cannot be decoded. */
export function oddRecords(random: Random, writer: OddWriter): Signed[] {
  return Object.values(BODIES).map((bodyOf) => {
    const sample: RecordBody = bodyOf(random, writer);
    const body = { ...mutateValue(sample, random), kind: sample.kind } as RecordBody;
    if (random.withProbability(0.15)) return withDamagedBytes(sample, writer, random);
    return signedBy(writer, body.kind === "size" && random.withProbability(0.3) ? filled(body, writer) : body);
  });
}

/** Signs a body without checking it. */
export function signedBy(writer: OddWriter, body: RecordBody): Signed {
  const author = hasAuthor(body.kind) ? writer : undefined;
  const subject = subjectOf(body, writer);
  const draft = { subject, clock: writer.clock, author, body, endorsements: 0, writer: writer.id };
  return { ...draft, bytes: signRecord(draft, writer.sign) };
}

function sizeOf(random: Random, { nodes }: OddWriter): SizeRecord {
  return {
    ...samples.SAMPLE_SIZE,
    id: random.pick(IDS),
    keep: random.pick([0, 1, 3, "every-node", "exactly-one"]),
    where: CONDITIONS.filter(() => random.withProbability(0.15)),
    moves: [0, 1].map(() => ({ node: random.pick(nodes), replicas: random.integer(0, 2) })),
    minReplicas: random.pick([undefined, 0, 9]),
    idleMs: 1,
    policy: POLICY,
  };
}

/** Adds conditions that every node meets, until the record has its maximum size. */
function filled(size: SizeRecord, writer: OddWriter): SizeRecord {
  const freeBytes = RECORD_BYTES_MAX - signedBy(writer, size).bytes.length;
  if (freeBytes < 5) return size;
  return filled({ ...size, where: [...size.where, "a!=".padEnd(Math.min(freeBytes - 1, 128), "b")] }, writer);
}

/** Damages the encoded record before it is signed. */
function withDamagedBytes(body: RecordBody, writer: OddWriter, random: Random): Signed {
  let label: Uint8Array = new Uint8Array();
  const sign = (labelled: Uint8Array): Uint8Array => {
    label = labelled.subarray(0, labelled.indexOf(0) + 1);
    return new Uint8Array();
  };
  const unsigned = signedBy({ ...writer, sign }, body);
  const content = mutateBytes(unsigned.bytes, random);
  return { ...unsigned, bytes: Buffer.concat([content, writer.sign(Buffer.concat([label, content]))]) };
}

function subjectOf(body: RecordBody, { id, service }: OddWriter): string {
  if (body.kind === "site") return siteSubject(body, id, sha256OfText);
  if (body.kind === "extension") return slotSubject(id, 0);
  if (body.kind === "secret") return `secret-${service}`;
  if (body.kind !== "app") return body.kind === "node" ? "" : service;
  return `app-${sha256OfText(`${body.service}/${body.isPending ? "pending" : "finished"}`).toHex().slice(0, 32)}`;
}

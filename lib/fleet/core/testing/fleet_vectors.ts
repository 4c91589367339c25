import { encodePayload } from "../../../cluster/gossip/broadcast_payload.ts";
import { vectorWorld } from "../../../net/identity/testing/mod.ts";
import { HOOK_OWED, type RecordBody } from "../mod.ts";
import { hasAuthor, signRecord, slotSubject } from "../signed_record.ts";
import { placementVectors, scoresDigest } from "./placement_cases.ts";
import {
  SAMPLE_CODE,
  SAMPLE_CONFLICT,
  SAMPLE_EXTENSION,
  SAMPLE_NODE_SPEC,
  SAMPLE_NODE_STATUS,
  SAMPLE_SECRET,
  SAMPLE_SIZE,
  SAMPLE_TIME_MS,
} from "./sample_records.ts";

const UNDONE = {
  phase: "undone",
  releases: SAMPLE_CODE.releases.slice(1),
  failure: { node: "bob", reason: "it crashed" },
} as const;

const [NEWEST, ...OLDER] = SAMPLE_CODE.releases;

export const VECTOR_BODIES: readonly RecordBody[] = [
  SAMPLE_CODE,
  { ...SAMPLE_CODE, ...UNDONE },
  SAMPLE_SIZE,
  SAMPLE_NODE_SPEC,
  SAMPLE_NODE_STATUS,
  SAMPLE_CONFLICT,
  { kind: "note", bytes: Uint8Array.of(1, 2, 3) },
  SAMPLE_SECRET,
  { ...SAMPLE_CODE, canary: 0.05, releases: [{ ...NEWEST!, beside: [OLDER[0]!.number] }, ...OLDER] },
  { ...SAMPLE_SIZE, where: ["_replicas!=many", "_data=1"], isOnePerNode: true, hasCopies: true },
  { ...SAMPLE_NODE_STATUS, attempt: { state: "starting", release: SAMPLE_CODE.id, reason: "", hook: "due" } },
  { ...SAMPLE_NODE_STATUS, attempt: HOOK_OWED },
  SAMPLE_EXTENSION,
  { ...SAMPLE_EXTENSION, payload: new Uint8Array() },
];

function subjectOf({ kind }: RecordBody, writer: string): string {
  if (kind === "extension") return slotSubject(writer, 7);
  return kind === "node" ? "" : kind === "secret" ? `secret-${"ab".repeat(16)}` : "hello";
}

/** The text of docs/vectors/fleet.json. */
export async function fleetDocument(): Promise<string> {
  const { bob: identity } = await vectorWorld();
  const records = VECTOR_BODIES.map((body) => {
    const draft = {
      subject: subjectOf(body, identity.nodeId),
      clock: SAMPLE_TIME_MS,
      author: hasAuthor(body.kind) ? { id: identity.nodeId, name: "bob" } : undefined,
      body,
      endorsements: 0,
      writer: identity.nodeId,
    };
    return { ...draft, broadcast: encodePayload("record", signRecord(draft, (bytes) => identity.sign(bytes))) };
  });
  const document = { ...placementVectors(), scoresDigest: scoresDigest(), publicKey: identity.publicKey, records };
  const hex = function (this: Record<string, unknown>, key: string, value: unknown): unknown {
    const raw = this[key];
    return raw instanceof Uint8Array ? raw.toHex() : value;
  };
  return `${JSON.stringify(document, hex, 2)}\n`;
}

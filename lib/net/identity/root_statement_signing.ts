import { createHash } from "node:crypto";
import { ByteReader, ByteWriter, KIB, MalformedError } from "../../base/mod.ts";
import { type DemotionDraft, type RootId, ROOTS_MAX, type Statement, STATEMENTS_MAX } from "../root_key_rules/mod.ts";
import type { Certificate } from "./certificate_parser.ts";
import { readGrant } from "./root_grant_certificate.ts";
import { type KeyPair, SIGNATURE_BYTES, signRaw, verifyRaw } from "./key_pair.ts";
import { type NodeId, nodeIdOf } from "./node_id.ts";

const LABEL = Buffer.from("cell root statement 1\0");
const MEMBER_LABEL = "cell member 1\0";
/** The first byte of each kind of statement. A grant is DER, which begins with the SEQUENCE tag. */
const Kind = { VOTE: 1, DEMOTION: 2, GRANT: 0x30 } as const;
const ID_BYTES = 16;
const VOTE_BYTES = 1 + 2 * ID_BYTES + 8 + SIGNATURE_BYTES;
/**
 * The maximum number of nodes that an authority's demotion can list as keeping their certificates. It exceeds gossip's
 * member limit.
 */
export const KEPT_MEMBERS_MAX = 16_384;

/** The root keys against which signed grants, votes and demotions are verified. */
export interface KnownRoots {
  readonly founder: Certificate;
  certificateOf(root: RootId): Certificate | undefined;
}

/**
 * Returns the hash that identifies a signed grant, vote or demotion. A demotion refers to other statements by this id.
 */
export function statementIdOf(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest().toString("hex", 0, ID_BYTES);
}

/**
 * Returns the hash by which a demotion lists a member. It covers the name, so that a demoted key cannot rename a
 * member.
 */
export function memberTagOf(node: NodeId, name: string): string {
  return createHash("sha256").update(`${MEMBER_LABEL}${node}${name}`).digest().toString("hex", 0, ID_BYTES);
}

/**
 * Encodes and signs a vote to demote `target`. The fields and their bytes: kind (1), signer (16), target (16), time
 * (8), signature (64).
 */
export function signVote(cluster: NodeId, key: KeyPair, target: RootId, atMs: number): Uint8Array {
  return signed(cluster, key, head(Kind.VOTE, key, target, atMs));
}

/**
 * Encodes and signs a demotion. It is laid out like a vote, with four lists before the signature, each with a 2-byte
 * count: authorities, votes, cited statements, members.
 */
export function signDemotion(cluster: NodeId, key: KeyPair, draft: DemotionDraft): Uint8Array {
  const writer = head(Kind.DEMOTION, key, draft.target, draft.atMs);
  writeIds(writer, draft.authorities);
  writer.uint16(draft.votes.length);
  for (const { bytes } of draft.votes) writer.raw(bytes);
  writeIds(writer, draft.cited);
  writeIds(writer, [...draft.members].slice(0, KEPT_MEMBERS_MAX));
  return signed(cluster, key, writer);
}

/**
 * Reads a statement and verifies its signature. Undefined if its signer is no known root, or if a later version has added
 * its kind. Throws INVALID_ARGUMENT if it is malformed or forged. The result holds `bytes`.
 */
export function readStatement(bytes: Uint8Array, known: KnownRoots): Statement | undefined {
  const id = statementIdOf(bytes);
  if (bytes[0] === Kind.GRANT) {
    const { certificate, signer, root, node, signerNode } = readGrant(bytes, known.founder);
    const isSigned = isSignedBy(signer, certificate.signed, certificate.signature, known);
    return isSigned ? { kind: "grant", id, signer, bytes, root, node, signerNode } : undefined;
  }
  const reader = new ByteReader(bytes.subarray(0, -SIGNATURE_BYTES));
  const kind = reader.uint8("the kind of a statement");
  if (kind !== Kind.VOTE && kind !== Kind.DEMOTION) return undefined;
  const signer = reader.hex(ID_BYTES, "the signer");
  const target = reader.hex(ID_BYTES, "the target");
  const common = { id, signer, bytes, target, atMs: reader.uint53("the time") };
  const content = contentOf(nodeIdOf(known.founder.publicKey), bytes.subarray(0, -SIGNATURE_BYTES));
  if (!isSignedBy(signer, content, bytes.subarray(-SIGNATURE_BYTES), known)) return undefined;
  const statement: Statement = kind === Kind.VOTE
    ? { kind: "vote", ...common }
    : { kind: "demotion", ...common, ...readLists(reader, known) };
  reader.finish("a statement");
  return statement;
}

function readLists(reader: ByteReader, known: KnownRoots): Omit<DemotionDraft, "signer" | "target" | "atMs"> {
  const readId = () => reader.hex(ID_BYTES, "an id");
  const authorities = readList(reader, ROOTS_MAX, "holders", readId);
  const votes = readList(reader, ROOTS_MAX, "votes", () => reader.view(VOTE_BYTES, "a vote"))
    .map((bytes) => bytes[0] === Kind.VOTE ? readStatement(bytes, known) : undefined)
    .filter((vote) => vote?.kind === "vote");
  const cited = readList(reader, STATEMENTS_MAX, "cited statements", readId);
  return { authorities, votes, cited, members: new Set(readList(reader, KEPT_MEMBERS_MAX, "members", readId)) };
}

function readList<T>(reader: ByteReader, countMax: number, what: string, read: () => T): T[] {
  const length = reader.uint16(`the number of ${what}`);
  if (length > countMax) throw new MalformedError(`a demotion has ${length} ${what}, expected at most ${countMax}`);
  return Array.from({ length }, read);
}

/**
 * Verifies a root's signature. Returns false for an unknown signer, and throws for a known signer's invalid signature.
 */
function isSignedBy(signer: RootId, content: Uint8Array, signature: Uint8Array, known: KnownRoots): boolean {
  const key = known.certificateOf(signer)?.publicKey;
  if (key === undefined) return false;
  if (verifyRaw(key, content, signature)) return true;
  throw new MalformedError("a statement is not signed by the root that it names");
}

function head(kind: number, key: KeyPair, target: RootId, atMs: number): ByteWriter {
  return new ByteWriter(KIB).uint8(kind).hex(nodeIdOf(key.publicKey)).hex(target).uint53(atMs);
}

function writeIds(writer: ByteWriter, ids: readonly string[]): void {
  writer.uint16(ids.length);
  for (const id of ids) writer.hex(id);
}

function signed(cluster: NodeId, key: KeyPair, writer: ByteWriter): Uint8Array {
  const body = writer.finish();
  return Uint8Array.from(Buffer.concat([body, signRaw(key, contentOf(cluster, body))]));
}

function contentOf(cluster: NodeId, body: Uint8Array): Uint8Array {
  return Buffer.concat([LABEL, Buffer.from(cluster, "hex"), body]);
}

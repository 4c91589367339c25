/** The records of a site's settings, which a gateway needs also while the site's nodes are away. */
import { ByteReader, ByteWriter, ifWellFormed, orElse } from "../../base/mod.ts";
import { EXTENSION_PAYLOAD_BYTES_MAX as PIECE_BYTES } from "./extension_bounds.ts";
import { HOST_BYTES_MAX, serviceName } from "./field_codec.ts";
import type { ExtensionType } from "./extensions.ts";
import type { FleetCore } from "./fleet_core.ts";
import type { Sha256 } from "./placement.ts";
import { isStanding, recordedClaims } from "./site_claims.ts";

/**
 * The key is the service. The payload has the fields of `SiteStatement`. The names of `redirectFrom` may not fit, so it has
 * their hashes, and the site records have the names. The hash of the settings follows.
 * A private site has its page and redirects only after that, because such a gateway would show them to everybody.
 */
export const SITE_RULES: ExtensionType = { name: "site-rules", version: 1, signers: "managers" };
/** The pieces of the JSON of `SiteStatement.settings`. The key is the service, a space and the piece's index. */
export const SITE_SETTINGS: ExtensionType = { name: "site-settings", version: 1, signers: "managers" };
const PIECES_MAX = 64;
const HASH_BYTES = 8;
const SHA256_DIGITS = 64;

/** A node's statement about a site that it has. */
export interface SiteStatement {
  readonly service: string;
  readonly isKept: boolean;
  readonly hasPassword: boolean;
  /** Whether it has `allow_from`. A gateway has to know that also before `settings` have arrived. */
  readonly isPrivate?: boolean;
  /** The SHA-256 of the error page; empty for none. */
  readonly pageSha256: string;
  readonly redirectTo: string;
  readonly redirectFrom: readonly string[];
  /** The result of `settingsForGateways`. Null until all of its pieces have arrived; absent if the writer is too old. */
  readonly settings?: { readonly [path: string]: unknown } | null;
  /** The id of the writer; undefined unless the statement was read from a record. */
  readonly node?: string;
}

/** The fields for the answers that a gateway makes without asking a worker. */
type OwnAnswers = Pick<SiteStatement, "pageSha256" | "redirectTo" | "redirectFrom">;
const NO_OWN_ANSWERS: OwnAnswers = { pageSha256: "", redirectTo: "", redirectFrom: [] };

type Core = Pick<FleetCore, "self" | "context" | "extensions">;

/** Returns the statements that count here, the oldest first. */
export function recordedStatements({ self, context, extensions }: Core): SiteStatement[] {
  const records = extensions.read(SITE_RULES).filter(({ writer }) => context.membership.has(writer));
  if (records.length === 0) return [];
  const claims = Map.groupBy(recordedClaims(context, self.id), ({ service }) => service);
  const pieces = new Map(
    extensions.read(SITE_SETTINGS).map(({ body, writer }) => [`${writer} ${body.key}`, body.payload]),
  );
  return records.flatMap(({ body: { key, payload }, writer }) => {
    const hosts = [...new Set(claims.get(key)?.map(({ host }) => host))].sort();
    const statement = ifWellFormed(() => {
      const reader = new ByteReader(payload);
      const fields = {
        service: serviceName(key),
        isKept: reader.uint8("a flag") === 1,
        hasPassword: reader.uint8("a flag") === 1,
        ...readOwnAnswers(reader, hosts, context.sha256),
      };
      if (reader.left === 0) return fields;
      const pieceAt = (index: number): Uint8Array | undefined => pieces.get(`${writer} ${key} ${index}`);
      const settings = joinSettings(pieceAt, reader.hex(HASH_BYTES, "a hash"), context.sha256);
      const isPrivate = reader.uint8("a flag") === 1;
      return { ...fields, settings, ...isPrivate && { isPrivate, ...readOwnAnswers(reader, hosts, context.sha256) } };
    });
    return statement && isStanding(statement, writer, context) ? [{ ...statement, node: writer }] : [];
  });
}

/** Publishes this node's statements, and withdraws its others. */
export function publishStatements(statements: readonly SiteStatement[], core: Core): void {
  const { sha256 } = core.context;
  const pieces = new Map<string, Uint8Array>();
  const rules = new Map<string, Uint8Array>();
  for (const statement of statements) {
    const { service, isKept, hasPassword, isPrivate = false, settings } = statement;
    const payload = new ByteWriter().uint8(Number(isKept)).uint8(Number(hasPassword));
    writeOwnAnswers(payload, isPrivate ? NO_OWN_ANSWERS : statement, sha256);
    if (settings) {
      const json = JSON.stringify(settings);
      payload.hex(hashOf(json, sha256)).uint8(Number(isPrivate));
      if (isPrivate) writeOwnAnswers(payload, statement, sha256);
      for (const [index, piece] of piecesOf(json).entries()) pieces.set(`${service} ${index}`, piece);
    }
    rules.set(service, payload.finish());
  }
  // Without a free slot, the workers keep a guarded site closed. The node's other sites must not suffer from it.
  core.extensions.writeOnly(SITE_RULES, rules);
  core.extensions.writeOnly(SITE_SETTINGS, pieces);
}

function piecesOf(json: string): Uint8Array[] {
  const bytes = new TextEncoder().encode(json);
  const length = Math.min(Math.ceil(bytes.length / PIECE_BYTES), PIECES_MAX);
  return Array.from({ length }, (_, index) => bytes.subarray(index * PIECE_BYTES, (index + 1) * PIECE_BYTES));
}

/** Returns null unless the pieces are a table with this hash. Pieces of longer, earlier settings may follow them. */
function joinSettings(
  pieceAt: (index: number) => Uint8Array | undefined,
  hash: string,
  sha256: Sha256,
): NonNullable<SiteStatement["settings"]> | null {
  const decoder = new TextDecoder();
  let json = "";
  for (let index = 0; index < PIECES_MAX && pieceAt(index) !== undefined; index++) {
    json += decoder.decode(pieceAt(index), { stream: true });
    if (hashOf(json, sha256) === hash) return orElse(() => ({ ...JSON.parse(json) }), null);
  }
  return null;
}

function writeOwnAnswers(
  payload: ByteWriter,
  { pageSha256, redirectTo, redirectFrom }: OwnAnswers,
  sha256: Sha256,
): void {
  payload.ascii(pageSha256).ascii(redirectTo).uint8(redirectFrom.length);
  for (const host of redirectFrom) payload.hex(hashOf(host, sha256));
}

function readOwnAnswers(reader: ByteReader, hosts: readonly string[], sha256: Sha256): OwnAnswers {
  const fields = {
    pageSha256: reader.ascii(SHA256_DIGITS, "the hash of the page"),
    redirectTo: reader.ascii(HOST_BYTES_MAX, "the host"),
  };
  const hashes = Array.from({ length: reader.uint8("the count") }, () => reader.hex(HASH_BYTES, "a hash"));
  return { ...fields, redirectFrom: hosts.filter((host) => hashes.includes(hashOf(host, sha256))) };
}

function hashOf(text: string, sha256: Sha256): string {
  return new ByteReader(sha256(text)).hex(HASH_BYTES, "a hash");
}

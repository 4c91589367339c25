/** The records of `password`, `redirect_from` and `error_page`, which a gateway needs also while the site's nodes are away. */
import { ByteReader, ByteWriter, ifWellFormed, tolerating } from "../../base/mod.ts";
import { HOST_BYTES_MAX, serviceName } from "./conflict_codec.ts";
import type { ExtensionType } from "./extensions.ts";
import type { FleetCore } from "./fleet_core.ts";
import type { Sha256 } from "./placement.ts";
import { isStanding, recordedClaims } from "./site_claims.ts";

/**
 * The key is the service. The payload has the fields of `SiteStatement`. The names of `redirectFrom` may not fit, so it has
 * their hashes, and the site records have the names.
 */
export const SITE_RULES: ExtensionType = { name: "site-rules", version: 1, signers: "managers" };
const HOST_HASH_BYTES = 8;
const SHA256_DIGITS = 64;

/** A node's statement about a site that it has. */
export interface SiteStatement {
  readonly service: string;
  readonly isKept: boolean;
  readonly hasPassword: boolean;
  /** The SHA-256 of the error page; empty for none. */
  readonly pageSha256: string;
  readonly redirectTo: string;
  readonly redirectFrom: readonly string[];
  /** The id of the writer; undefined unless the statement was read from a record. */
  readonly node?: string;
}

type Core = Pick<FleetCore, "self" | "context" | "extensions">;

/** Returns the statements that count here, the oldest first. */
export function recordedStatements({ self, context, extensions }: Core): SiteStatement[] {
  const records = extensions.read(SITE_RULES).filter(({ writer }) => context.membership.has(writer));
  if (records.length === 0) return [];
  const claims = Map.groupBy(recordedClaims(context, self.id), ({ service }) => service);
  return records.flatMap(({ body: { key, payload }, writer }) => {
    const hosts = [...new Set(claims.get(key)?.map(({ host }) => host))].sort();
    const statement = ifWellFormed(() => readStatement(key, new ByteReader(payload), hosts, context.sha256));
    return statement && isStanding(statement, writer, context) ? [{ ...statement, node: writer }] : [];
  });
}

/** Publishes this node's statements, and withdraws its others. */
export function publishStatements(statements: readonly SiteStatement[], { self, context, extensions }: Core): void {
  for (const { body: { key }, writer } of extensions.read(SITE_RULES)) {
    const isGone = writer === self.id && !statements.some(({ service }) => service === key);
    if (isGone) extensions.write(SITE_RULES, key, new Uint8Array());
  }
  for (const { service, isKept, hasPassword, pageSha256, redirectTo, redirectFrom } of statements) {
    const payload = new ByteWriter().uint8(Number(isKept)).uint8(Number(hasPassword));
    payload.ascii(pageSha256).ascii(redirectTo).uint8(redirectFrom.length);
    for (const host of redirectFrom) payload.hex(hashOf(host, context.sha256));
    // Without a free slot, a site with a password stays closed. The node's other sites must not suffer from it.
    tolerating(["RESOURCE_EXHAUSTED"], () => extensions.write(SITE_RULES, service, payload.finish()));
  }
}

function readStatement(key: string, reader: ByteReader, hosts: readonly string[], sha256: Sha256): SiteStatement {
  const fields = {
    service: serviceName(key),
    isKept: reader.uint8("a flag") === 1,
    hasPassword: reader.uint8("a flag") === 1,
    pageSha256: reader.ascii(SHA256_DIGITS, "the hash of the page"),
    redirectTo: reader.ascii(HOST_BYTES_MAX, "the host"),
  };
  const hashes = Array.from({ length: reader.uint8("the count") }, () => reader.hex(HOST_HASH_BYTES, "a hash"));
  return { ...fields, redirectFrom: hosts.filter((host) => hashes.includes(hashOf(host, sha256))) };
}

function hashOf(host: string, sha256: Sha256): string {
  return new ByteReader(sha256(host)).hex(HOST_HASH_BYTES, "a hash");
}

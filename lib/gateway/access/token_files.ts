import { hash, randomBytes } from "node:crypto";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { home, keysDirectory, readJson } from "../../host/home/mod.ts";
import { createFile, syncPath } from "../../host/sys/mod.ts";

/** The prefix lets scanners for secrets find a token. The id follows, then 256 random bits. */
const TOKEN = /^cellgw_([0-9a-f]{8})_[0-9a-f]{64}$/;
const FILE = /^gateway-([0-9a-f]{8})\.token$/;

/** The requests per second of a token without `--rate`. */
export const TOKEN_RATE_DEFAULT = 1000;

/** The rights and limits of a token. */
export interface TokenTerms {
  /** The services that the token may call; "*" stands for all. */
  readonly services: readonly string[];
  /**
   * Whether the token may read the dashboard, logs, metrics and the catalog. It sees only the services in `services`,
   * or all services if that list is empty.
   */
  readonly observes: boolean;
  /** The services that the token may observe although `observes` is false. An older gateway shows it none. */
  readonly sees?: readonly string[];
  /** The rate limit in requests per second, which is also the largest burst. */
  readonly rate: number;
  /** When the token expires, in epoch milliseconds; null for never. */
  readonly expiresAtMs: number | null;
  /** The user's label for the token. */
  readonly name: string;
}

/** The content of `keys/gateway-ID.token`. */
export interface TokenRecord extends TokenTerms {
  readonly id: string;
  /** The SHA-256 of the whole token, in hexadecimal. */
  readonly sha256: string;
}

/** A new token, which no node knows yet. */
export function newToken(): string {
  return `cellgw_${randomBytes(4).toString("hex")}_${randomBytes(32).toString("hex")}`;
}

/** Stores the hash of a token with its terms. Throws INVALID_ARGUMENT for text that is no token, and ALREADY_EXISTS. */
export function storeToken(token: string, terms: TokenTerms): TokenRecord {
  const id = idOfToken(token);
  if (id === undefined) throw new CellError("INVALID_ARGUMENT", "expected a token from `cell gateway token create`");
  keysDirectory();
  const record = { id, sha256: hashOfToken(token), ...terms };
  if (createFile(tokenPath(id), `${JSON.stringify(record, undefined, 2)}\n`)) return record;
  throw new CellError("ALREADY_EXISTS", `this node has the token ${id} already. For other terms, revoke it first.`);
}

/** A token that a command has made for its own use. Disposing of it revokes it. */
export interface TemporaryToken extends Disposable {
  readonly token: string;
  readonly expiresAtMs: number;
}

/** Makes a token that works for `ttlMs`. Removes the expired ones of the same name, which would pile up. */
export function temporaryToken(terms: Omit<TokenTerms, "rate" | "expiresAtMs">, ttlMs: number): TemporaryToken {
  const remove = ({ id }: TokenRecord): void => rmSync(tokenPath(id), { force: true });
  const nowMs = Date.now();
  for (const old of listTokens()) if (old.name === terms.name && (old.expiresAtMs ?? Infinity) < nowMs) remove(old);
  const token = newToken();
  const expiresAtMs = nowMs + ttlMs;
  const record = storeToken(token, { ...terms, rate: TOKEN_RATE_DEFAULT, expiresAtMs });
  return { token, expiresAtMs, [Symbol.dispose]: () => remove(record) };
}

/** The tokens of this node, expired ones included, by id. */
export function listTokens(): TokenRecord[] {
  return storedIds().flatMap((id) => readToken(id) ?? []);
}

/** Removes a token, given by its id or whole, and returns the id. Throws NOT_FOUND. */
export function revokeToken(idOrToken: string): string {
  const id = idOfToken(idOrToken) ?? idOrToken.toLowerCase();
  if (!storedIds().includes(id)) {
    throw new CellError("NOT_FOUND", "this node has no such token: `cell gateway token ls` shows the ids");
  }
  rmSync(tokenPath(id));
  syncPath(keysDirectory());
  return id;
}

/** Reads a token's record. Returns undefined if the file is missing or damaged, so the token allows nothing. */
export function readToken(id: string): TokenRecord | undefined {
  return readJson(tokenPath(id), (record: TokenRecord) => {
    const { sha256, services, observes, sees = [], rate, expiresAtMs, name } = record;
    const isWhole = record.id === id && typeof sha256 === "string" && typeof name === "string" &&
      Array.isArray(services) && Array.isArray(sees) && typeof observes === "boolean" && rate >= 1 &&
      (expiresAtMs === null || Number.isFinite(expiresAtMs));
    return isWhole ? record : undefined;
  });
}

/** Returns the id within a token; undefined if the text is not a token. */
export function idOfToken(text: string): string | undefined {
  return TOKEN.exec(text)?.[1];
}

/**
 * Returns a token's SHA-256. Tokens are random, so a fast hash is enough and comparing hashes leaks nothing through
 * timing.
 */
export function hashOfToken(token: string): string {
  return hash("sha256", token);
}

/** The file of the token with this id. */
export function tokenPath(id: string): string {
  return join(home(), "keys", `gateway-${id}.token`);
}

function storedIds(): string[] {
  return readdirSync(keysDirectory()).flatMap((name) => FILE.exec(name)?.[1] ?? []).sort();
}

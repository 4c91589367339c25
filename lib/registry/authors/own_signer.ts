import { existsSync, renameSync } from "node:fs";
import { join } from "node:path";
import { CellError, jsonText, KIB } from "../../base/mod.ts";
import { keysDirectory, ownAuthorFile } from "../../host/home/mod.ts";
import { keyPairOfSeed, privateKeyPem, readKeyFile, readPrivateKey } from "../../net/identity/mod.ts";
import { createFile, replaceFile, syncPath } from "../../host/sys/mod.ts";
import {
  appendRecord,
  type History,
  type HistoryLine,
  isSignedBy,
  MIRRORS_MAX,
  type PublicKey,
  type RecordBody,
  type SigningKey,
  signingKeyOf,
} from "../core/mod.ts";
import { readJsonFile } from "./read_registry_file.ts";
import { underRegistryLock } from "./registry_file_mutex.ts";
import { storedHistoryBytes, writeHistory } from "./stored_histories.ts";
import { authorityOf, mirrorList } from "./trusted_authors.ts";

/** The names of the key files. They are in `keys/`, which is part of backups and hidden from workers. */
export const AUTHORITY_FILE = "registry-authority.pem";
const RELEASE_FILE = "registry-release.pem";
const NEXT_RELEASE_FILE = "registry-release-next.pem";
/** The maximum size of a key file. A key in PEM has 119 bytes. */
const KEY_FILE_BYTES_MAX = 16 * KIB;
/** The format of `registry-author.json`. A file without this number lacks `isNamed`. Earlier versions ignore both. */
const AUTHOR_FORMAT = 2;

/** Records that a mirror gets all releases of a service. */
export interface MirroredService {
  readonly mirror: string;
  readonly service: string;
  /** Whether a publish has chosen the mirror, and no push of the service to it has succeeded yet. */
  readonly isPending: boolean;
  /** Set if the author named the mirror for the service. Cell 0.2.0 also recorded mirrors that it chose by itself. */
  readonly isNamed?: true;
}

/** The author for whom this machine signs. */
export interface OwnAuthor {
  readonly authority: PublicKey;
  /** The mirrors that this machine has published to. Withdrawals, key changes and `alive` lines are pushed to them. */
  readonly mirrors: readonly string[];
  /** The services of each mirror. Services published by another machine or an older Cell may be missing. */
  readonly services: readonly MirroredService[];
}

/** This machine's author, with the keys that sign for it. */
export interface OwnSigner extends OwnAuthor {
  readonly releaseKey: SigningKey;
  /** The authority's private key. Undefined after it was exported, and on the machines of additional signers. */
  readonly authorityKey: SigningKey | undefined;
  /** Whether this call created the author. */
  readonly isNew: boolean;
}

/** The author for whom this machine signs; undefined before its first `publish`. Loads no cryptography. */
export function ownAuthor(): OwnAuthor | undefined {
  return readJsonFile(ownAuthorFile(), (value) => {
    const { format = AUTHOR_FORMAT, authority, mirrors, services = [] } = value as Record<string, unknown>;
    if (format !== AUTHOR_FORMAT) {
      throw new Error(`its format is ${jsonText(format)}, and this version of cell reads ${AUTHOR_FORMAT}`);
    }
    return { authority: authorityOf(authority), mirrors: mirrorList(mirrors), services: mirroredServices(services) };
  });
}

function mirroredServices(value: unknown): MirroredService[] {
  const isValid = Array.isArray(value) &&
    value.every((one) =>
      typeof one?.mirror === "string" && typeof one.service === "string" && typeof one.isPending === "boolean"
    );
  if (!isValid) throw new Error("expected services to be a list of { mirror, service, isPending }");
  return value;
}

/**
 * Loads this machine's signing keys. The first call creates the authority's key and a release key, and stores the
 * history's first line.
 */
export function ownSigner(): Promise<OwnSigner> {
  return underRegistryLock(() => {
    const known = ownAuthor();
    const releaseKey = madeKey(RELEASE_FILE);
    if (known !== undefined) return { ...known, releaseKey, authorityKey: storedKey(AUTHORITY_FILE), isNew: false };
    const authorityKey = madeKey(AUTHORITY_FILE);
    const authority = authorityKey.publicKey;
    const body = { kind: "keys", authority, keys: [releaseKey.publicKey], threshold: 1 } as const;
    // Start a history only if none is stored. The keys may have outlived a lost `registry-author.json`, and a new first
    // line would then overrule their existing history.
    if (storedHistoryBytes(authority) === undefined) {
      writeHistory(appendRecord(undefined, body, [authorityKey], Date.now()));
    }
    const author = { authority, mirrors: [], services: [] };
    writeAuthor(author);
    return { ...author, releaseKey, authorityKey, isNew: true };
  });
}

/** Like `ownSigner`, but throws FAILED_PRECONDITION instead of creating an author. `attempt` begins the message. */
export async function existingSigner(attempt: string): Promise<OwnSigner> {
  if (ownAuthor() !== undefined) return await ownSigner();
  throw new CellError(
    "FAILED_PRECONDITION",
    `${attempt}: this machine signs for no author. The first cell registry publish makes one; ` +
      "cell registry key join AUTHORITY signs for an existing one.",
  );
}

/**
 * Records that this machine signs for `authority`, and adds its mirrors. Throws FAILED_PRECONDITION if it already signs
 * for another author.
 */
export function noteOwnAuthor({ authority, mirrors }: Omit<OwnAuthor, "services">): Promise<void> {
  return underRegistryLock(() => {
    const known = ownAuthor();
    if (known !== undefined && known.authority !== authority) {
      throw new CellError(
        "FAILED_PRECONDITION",
        `this home signs for ${known.authority} already. Set CELL_HOME to another folder for a second author.`,
      );
    }
    const all = [...new Set([...known?.mirrors ?? [], ...mirrors])];
    writeAuthor({ authority, mirrors: all.slice(-MIRRORS_MAX), services: known?.services ?? [] });
  });
}

/**
 * Updates `keys/registry-author.json`, which records the author for whom this machine signs and that author's mirrors.
 * The file must exist.
 */
export function changeOwnAuthor(change: (author: OwnAuthor) => OwnAuthor): Promise<void> {
  return underRegistryLock(() => writeAuthor(change(ownAuthor()!)));
}

/**
 * Signs a record with this machine's keys, and returns the extended history. Throws like `appendRecord`, and
 * UNAVAILABLE without a history.
 */
export function signRecord(history: History | undefined, body: RecordBody, signer: OwnSigner): History {
  const keys = [signer.releaseKey, ...signer.authorityKey ? [signer.authorityKey] : []];
  return appendRecord(requireHistory(history, signer), body, keys, Date.now());
}

/** Whether this machine's release key made a line's only signature. */
export function isSignedHere({ json, signatures }: HistoryLine): boolean {
  const key = storedKey(RELEASE_FILE);
  return key !== undefined && signatures.length === 1 && isSignedBy(json, signatures[0]!, key.publicKey);
}

/** Returns the history, or throws UNAVAILABLE if there is none. Starting a new history would fork the old one. */
export function requireHistory(history: History | undefined, { authority }: OwnAuthor): History {
  if (history !== undefined) return history;
  throw new CellError(
    "UNAVAILABLE",
    `the history of ${authority} is neither on this machine nor on its mirrors. Name one that has it with --mirror.`,
  );
}

/** Generates a signing key, without storing it. */
export function newSigningKey(): SigningKey {
  return signingKeyOf(crypto.getRandomValues(new Uint8Array(32)));
}

/** A key as PKCS#8 PEM, which `openssl pkey` reads. */
export function signingKeyPem({ seed }: SigningKey): string {
  return privateKeyPem(keyPairOfSeed(seed));
}

/** Parses the output of `signingKeyPem`. Throws INVALID_ARGUMENT. */
export function signingKeyIn(pem: string): SigningKey {
  return signingKeyOf(Buffer.from(readPrivateKey(pem).privateKey.export({ format: "jwk" }).d!, "base64url"));
}

/**
 * Returns the replacement for this machine's release key, creating it if needed. It stays the same until
 * `adoptNextReleaseKey`.
 */
export function nextReleaseKey(): SigningKey {
  return madeKey(NEXT_RELEASE_FILE);
}

/** Replaces the release key with `nextReleaseKey`. */
export function adoptNextReleaseKey(): void {
  renameSync(join(keysDirectory(), NEXT_RELEASE_FILE), join(keysDirectory(), RELEASE_FILE));
  syncPath(keysDirectory());
}

function storedKey(name: string): SigningKey | undefined {
  const bytes = readKeyFile(join(keysDirectory(), name), KEY_FILE_BYTES_MAX);
  return bytes && signingKeyIn(new TextDecoder().decode(bytes));
}

function madeKey(name: string): SigningKey {
  const path = join(keysDirectory(), name);
  if (!existsSync(path)) createFile(path, signingKeyPem(newSigningKey()));
  return storedKey(name)!;
}

function writeAuthor(author: OwnAuthor): void {
  keysDirectory();
  const services = author.services.filter(({ mirror, isPending }) => isPending || author.mirrors.includes(mirror));
  replaceFile(ownAuthorFile(), `${jsonText({ format: AUTHOR_FORMAT, ...author, services }, 2)}\n`);
}

import { join } from "node:path";
import { CellError, didYouMean, formatPublicKey, jsonText, parsePublicKey } from "../../base/mod.ts";
import { home, registryDirectory } from "../../host/home/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import { MIRRORS_MAX, type PublicKey } from "../core/mod.ts";
import { readJsonFile } from "./read_registry_file.ts";
import { underRegistryLock } from "./registry_file_mutex.ts";

const FILE = "trusted.json";
const NAME = /^[a-z0-9](?:[a-z0-9._-]{0,61}[a-z0-9])?$/;

/** The name of the author for whom this machine signs, unless it is trusted under another. */
export const OWN_NAME = "self";

/** An author whose services may be installed by their names alone. */
export interface TrustedAuthor {
  /** The local name that this machine's owner chose. It means nothing on other machines. */
  readonly name: string;
  readonly authority: PublicKey;
  readonly mirrors: readonly string[];
}

/** The trusted authors, by name. Throws FAILED_PRECONDITION for a damaged file. */
export function trustedAuthors(): TrustedAuthor[] {
  return readJsonFile(join(home(), "registry", FILE), (value) => {
    if (!Array.isArray(value)) throw new Error("expected a list of authors");
    return value.map(({ name, authority, mirrors }) => ({
      name: authorNameOf(name),
      authority: authorityOf(authority),
      mirrors: mirrorList(mirrors),
    }));
  }) ?? [];
}

/** The trusted author with this name. Throws PERMISSION_DENIED with the command that trusts one. */
export function trustedAuthorNamed(name: string): TrustedAuthor {
  const authors = trustedAuthors();
  const author = authors.find((one) => one.name === name.toLowerCase());
  if (author !== undefined) return author;
  const hint = didYouMean(name, authors.map((one) => one.name));
  throw new CellError(
    "PERMISSION_DENIED",
    `${name} is not a trusted author.${hint} Get the author's key, and run: cell registry trust ${name} KEY --mirror URL`,
  );
}

/**
 * Trusts an author or renames a trusted key, and adds the mirrors to the known ones. Throws ALREADY_EXISTS if the name
 * belongs to another key, so that a pasted command cannot replace an author.
 */
export function trustAuthor({ name, authority, mirrors }: TrustedAuthor): Promise<TrustedAuthor> {
  return underRegistryLock(() => {
    const authors = trustedAuthors();
    const namesake = authors.find((one) => one.name === name && one.authority !== authority);
    if (namesake !== undefined) {
      throw new CellError(
        "ALREADY_EXISTS",
        `trusting ${name}: the name stands for ${namesake.authority}. Choose another name, or first run: ` +
          `cell registry trust ${name} --remove`,
      );
    }
    const before = authors.find((one) => one.authority === authority);
    const author = { name, authority, mirrors: mirrorList([...before?.mirrors ?? [], ...mirrors]) };
    write([...authors.filter((one) => one !== before), author]);
    return author;
  });
}

/**
 * Stops trusting an author, or only forgets `mirrors` if any are given. The stored history is kept, to detect a later
 * rollback.
 */
export function distrustAuthor(name: string, mirrors: readonly string[]): Promise<void> {
  return underRegistryLock(() => {
    const authors = trustedAuthors();
    const author = authors.find((one) => one.name === name);
    if (author === undefined) {
      const hint = didYouMean(name, authors.map((one) => one.name));
      throw new CellError("NOT_FOUND", `${name} is not a trusted author.${hint}`);
    }
    const unknown = mirrors.find((mirror) => !author.mirrors.includes(mirror));
    if (unknown !== undefined) {
      throw new CellError(
        "NOT_FOUND",
        `${name} has no mirror ${unknown}, only: ${author.mirrors.join(", ") || "none"}`,
      );
    }
    const rest = { ...author, mirrors: author.mirrors.filter((mirror) => !mirrors.includes(mirror)) };
    write([...authors.filter((one) => one !== author), ...mirrors.length > 0 ? [rest] : []]);
  });
}

/** Normalizes a public key to the form that records use. Throws INVALID_ARGUMENT. */
export function authorityOf(text: unknown): PublicKey {
  return formatPublicKey(parsePublicKey(String(text)));
}

/** Validates an author's name and converts it to lower case. Throws INVALID_ARGUMENT. */
export function authorNameOf(text: unknown): string {
  const name = typeof text === "string" ? text.trim().toLowerCase() : "";
  if (NAME.test(name)) return name;
  const found = jsonText(String(text).slice(0, 80));
  throw new CellError(
    "INVALID_ARGUMENT",
    `expected a name of 1 to 63 letters, digits, dots and hyphens, found ${found}`,
  );
}

/** Validates a list of mirrors and removes duplicates. Throws INVALID_ARGUMENT unless it is a short list of strings. */
export function mirrorList(value: unknown): string[] {
  const mirrors = Array.isArray(value) && value.every((one) => typeof one === "string") && [...new Set(value)];
  if (mirrors && mirrors.length <= MIRRORS_MAX) return mirrors;
  throw new CellError("INVALID_ARGUMENT", `expected a list of at most ${MIRRORS_MAX} mirrors`);
}

function write(authors: readonly TrustedAuthor[]): void {
  const sorted = authors.toSorted((a, b) => a.name < b.name ? -1 : 1);
  replaceFile(join(registryDirectory(), FILE), `${jsonText(sorted, 2)}\n`);
}

import { CellError, toCellError } from "../../base/mod.ts";
import { type GitFiles, parseGitAddress, RemoteGitRepository } from "../git/mod.ts";
import { storeFiles } from "../../package/mod.ts";
import type { HistorySource } from "../authors/mod.ts";
import { type PackageSource, sourceOfTree } from "../build/mod.ts";
import { authorPath, type PublicKey } from "../core/mod.ts";
import { AUTHORS_REF, MAIN_REF } from "./history_ref.ts";

const AUTHORS_FOLDER = "authors";

/** The ref of a package's files, or of the files that it was built from. */
export function packageRef(part: "package" | "source", sha256: string): string {
  return `refs/cell/${part}/${sha256}`;
}

/** Normalizes a mirror's address for storage, making a path absolute. Throws INVALID_ARGUMENT. */
export function mirrorText(given: string, folder?: string): string {
  return parseGitAddress(given, folder).text;
}

/** Removes the user name from a mirror's HTTP address, since it is of no use to other people. */
export function publicMirrorText(text: string): string {
  return text.replace(/^(https?:\/\/)[^/]*@/, "$1");
}

/**
 * A git repository with authors' histories, packages and sources. An instance fetches the histories only once, so use
 * it for a single command.
 */
export class GitMirror implements HistorySource {
  readonly kind = "mirror";
  readonly #isHint: boolean;
  #authors: Promise<GitFiles | undefined> | undefined;
  #authorsOfMain: Promise<GitFiles | undefined> | undefined;

  /** `isHint` marks a mirror that an untrusted author's record names. Such a mirror gets no token and no ssh key. */
  constructor(readonly name: string, { isHint = false }: { readonly isHint?: boolean } = {}) {
    this.#isHint = isHint;
  }

  async history(authority: PublicKey, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const path = authorPath(authority);
    const authors = await (this.#authors ??= this.#read([AUTHORS_REF, MAIN_REF], AUTHORS_FOLDER, signal));
    if (authors === undefined || authors.has(path)) return authors?.get(path);
    // A repository can have some authors in each of the two refs.
    return (await (this.#authorsOfMain ??= this.#read([MAIN_REF], AUTHORS_FOLDER, signal)))?.get(path);
  }

  /**
   * Fetches a package, checks every file, and stores it. Resolves to false if the mirror lacks it. Throws with the mirror's name:
   * DATA_LOSS for a wrong hash, and like `RemoteGitRepository`.
   */
  async fetchPackage(sha256: string, signal?: AbortSignal): Promise<boolean> {
    return await this.#fetch(packageRef("package", sha256), signal, (files) => storeFiles(sha256, files)) !== undefined;
  }

  /** The source of a package, unchecked; undefined if the mirror lacks it. Throws like `fetchPackage`. */
  async fetchSource(sha256: string, signal?: AbortSignal): Promise<PackageSource | undefined> {
    return await this.#fetch(packageRef("source", sha256), signal, sourceOfTree);
  }

  async #fetch<T>(ref: string, signal: AbortSignal | undefined, take: (files: GitFiles) => T): Promise<T | undefined> {
    try {
      const files = await this.#read([ref], "", signal);
      return files && take(files);
    } catch (error) {
      throw mirrorError(this.name, error);
    }
  }

  async #read(refs: readonly string[], folder: string, signal: AbortSignal | undefined): Promise<GitFiles | undefined> {
    const address = parseGitAddress(this.name);
    // `publish` signs only absolute paths. Any other path would depend on the user's working folder or home.
    if (this.#isHint && address.kind === "path" && address.text !== this.name) {
      throw new CellError("PERMISSION_DENIED", "a record may name a folder only by its absolute path");
    }
    return await new RemoteGitRepository(address, { isAnonymous: this.#isHint }).readFirst(refs, [folder], signal);
  }
}

/** The same error, with the name of the mirror before its message. */
export function mirrorError(mirror: string, error: unknown): CellError {
  const { code, message } = toCellError(error);
  return new CellError(code, `mirror ${mirror}: ${message}`, { cause: error });
}

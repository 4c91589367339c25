/**
 * Remembers the hashes of a service's source files between builds, as git's index does. A file is known by its
 * `SourceFile.stamp`.
 *
 * The cache has a line for each file of the last build, after a line with the checksum of the others. It needs no lock
 * and no sync: a cache that was cut short or written by two builds at once fails its checksum, and counts as empty.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { orElse, plainName, stageSuffix, succeeds } from "../../base/mod.ts";
import { cacheDirectory } from "../../host/home/mod.ts";
import { sha256Of } from "../format/mod.ts";
import { atOnce } from "./disk_steps.ts";
import { type FileContent, hashing } from "./file_content.ts";

/** The folder in `cache/`. Its number is the version of the format. */
const FOLDER = "file-hashes-1";

/** The hashes of one build's files. The stages of a service share a cache. */
export class KnownHashes {
  readonly #service: string;
  #earlier: ReadonlyMap<string, string> | undefined;
  readonly #lines: string[] = [];
  #hasNews = false;

  constructor(service: string) {
    this.#service = plainName(service, stageSuffix(service));
  }

  /** Returns the SHA-256 of the content. It reads a file only if the last build has not seen its stamp. */
  of(content: FileContent): string {
    const stamp = content instanceof Uint8Array ? undefined : content.stamp;
    if (stamp === undefined) return atOnce(hashing(content));
    this.#earlier ??= orElse(() => parse(readFileSync(this.#path())), new Map<string, string>());
    const hash = this.#earlier.get(stamp) ?? atOnce(hashing(content));
    this.#hasNews ||= !this.#earlier.has(stamp);
    this.#lines.push(`${stamp} ${hash}`);
    return hash;
  }

  /** Replaces the cache with this build's files. A failure only makes the next build read them again. */
  save(): void {
    if (!this.#hasNews) return;
    const lines = this.#lines.join("\n");
    succeeds(() => {
      mkdirSync(dirname(this.#path()), { recursive: true, mode: 0o700 });
      writeFileSync(this.#path(), `${sha256Of(Buffer.from(lines))}\n${lines}`, { mode: 0o600 });
    });
  }

  #path(): string {
    return join(cacheDirectory(), FOLDER, this.#service);
  }
}

function parse(bytes: Buffer): Map<string, string> {
  const checksumEnd = bytes.indexOf("\n");
  const lines = bytes.subarray(checksumEnd + 1);
  if (bytes.toString("latin1", 0, checksumEnd) !== sha256Of(lines)) return new Map();
  return new Map(lines.toString("latin1").split("\n").values().map((line) => line.split(" ") as [string, string]));
}

import { existsSync } from "node:fs";
import { join } from "node:path";
import { CellError, KIB } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import { isOffered, MANIFEST_FILE, packagePath, readArchive, storedSourceFile } from "../../package/mod.ts";
import { authorPath } from "../core/mod.ts";
import { storedAuthorities } from "../authors/mod.ts";

const CHUNK_BYTES = 64 * KIB;
const ITEM = /^(authors|manifests|packages|sources)\/([0-9a-f]{64})$/;

/**
 * The bytes of an item that this node offers: to its cluster through the agent, and to unauthenticated peers through
 * `startItemServer`. Throws NOT_FOUND before the first byte if it is not offered, and DATA_LOSS for a damaged package.
 *
 *     authors           the keys of all authors with a stored history, one on each line
 *     authors/KEY       an author's history; KEY is 64 hexadecimal digits
 *     manifests/HASH    a package's manifest
 *     packages/HASH     a package's archive
 *     sources/HASH      the sources of a package
 */
export async function* serveItem(item: string): AsyncGenerator<Uint8Array, void, void> {
  const missing = new CellError("NOT_FOUND", `this node does not offer ${JSON.stringify(item.slice(0, 80))}`);
  if (item === "authors") return yield* inChunks(new Blob(storedAuthorities().map((key) => `${key}\n`)));
  const [, kind, id] = ITEM.exec(item) ?? [];
  if (id === undefined || (kind !== "authors" && !isOffered(id))) throw missing;
  if (kind === "packages") return yield* readArchive(id);
  const path = kind === "authors"
    ? join(home(), "registry", authorPath(`ed25519:${id}`))
    : kind === "sources"
    ? storedSourceFile(id)
    : join(packagePath(id), MANIFEST_FILE);
  if (!existsSync(path)) throw missing;
  yield* inChunks(Bun.file(path));
}

async function* inChunks(content: Blob): AsyncGenerator<Uint8Array, void, void> {
  for await (const bytes of content.stream()) {
    for (let at = 0; at < bytes.length; at += CHUNK_BYTES) yield bytes.subarray(at, at + CHUNK_BYTES);
  }
}

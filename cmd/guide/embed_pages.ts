/** This file runs only at build time, because it is imported as a Bun macro (`with { type: "macro" }`). */
import { readFileSync } from "node:fs";
import { join } from "node:path";

const DOCS = join(import.meta.dir, "../../docs");

/** The pages for users, as patterns below `docs`, in the order in which `cell help guide` lists them. */
export const USER_PAGES: readonly string[] = [
  "start/*.md",
  "recipes/*.md",
  "services/*.md",
  "operating/*.md",
  "cluster/*.md",
  "reference/*.md",
  "troubleshooting.md",
];

/**
 * The Markdown of each page by its path below `docs`, and the changelog as if it stood there: a JSON object, compressed
 * with zstd, in base64.
 */
export function packedPages(): string {
  const paths = USER_PAGES.flatMap((pattern) => [...new Bun.Glob(pattern).scanSync(DOCS)].sort());
  const pages = Object.fromEntries(paths.map((path) => [path, readFileSync(join(DOCS, path), "utf8")]));
  pages["changelog.md"] = readFileSync(join(DOCS, "../CHANGELOG.md"), "utf8").replaceAll("](docs/", "](");
  return Bun.zstdCompressSync(JSON.stringify(pages)).toString("base64");
}

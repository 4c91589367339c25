/** Finds the hashed files of a Vite build. Names are paths in the build, with a leading slash. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { basename, join, parse } from "node:path";
import { MIB, orElse } from "../../base/mod.ts";
import { viteSuffixOf } from "./asset_names.ts";

/** The places of the manifest since Vite 5, and before. */
const MANIFESTS = [".vite/manifest.json", "manifest.json"];
/** A larger manifest, page or script is not read. */
const TEXT_BYTES_MAX = 16 * MIB;
const SCRIPT = /\.m?js$/;

/** Returns the hashed files that the build's manifest lists; none if there is no such manifest. */
export function hashedByManifest(root: string): Set<string> {
  const entries = MANIFESTS.flatMap((name) =>
    orElse(() => Object.entries<unknown>(JSON.parse(textOf(join(root, name)))), [])
  );
  return new Set(entries.flatMap(([source, entry]) => {
    const { file, name, css, assets } = Object(entry) as { [field: string]: unknown };
    // A build may be configured without hashes. Its files then keep the names of their sources.
    const stem = typeof name === "string" ? basename(name) : parse(source).name;
    const isHashed = (one: string): boolean => {
      const own = parse(one).name;
      const isExtended = own.startsWith(stem) && /^[.-][\w-]{8,}$/.test(own.slice(stem.length));
      return own !== stem && (isExtended || viteSuffixOf(one) === "random");
    };
    return [file, css, assets].flat().filter((one) => typeof one === "string").filter(isHashed).map((one) => `/${one}`);
  }));
}

/**
 * Returns the hashed files of a folder; none unless it has the build's hashed entry script. Files from `public/` may
 * lie in the same folder, so a suffix that reads like words counts only if the bundler refers to the file.
 */
export function hashedByLayout(root: string, folder: string): Set<string> {
  const names = orElse(() => readdirSync(join(root, folder)), []).map((name) => join(folder, name));
  const { random = [], words = [] } = Object.groupBy(names, (name) => viteSuffixOf(name) ?? "none");
  const page = textOf(join(root, "index.html"));
  // Vite marks the tags that it writes, and leaves the other tags of the page as they are.
  const tags = (page.match(/<(?:script|link)\b[^<>]*>/g) ?? []).filter((tag) => /type="module"|crossorigin/.test(tag));
  const isInPage = (name: string): boolean => tags.some((tag) => tag.includes(`${name}"`));
  const isIndex = (name: string): boolean => /\/assets\/index[.-][\w-]{8}\.\w+$/.test(name);
  const scripts = random.filter((name) => SCRIPT.test(name));
  const hasEntry = scripts.some((name) => isIndex(name) || isInPage(name)) ||
    (random.length > 0 && words.some((name) => isIndex(name) && isInPage(name)));
  if (!hasEntry) return new Set();
  // A hash is hardly ever all in lower case, and the name of a chunk without a hash usually is.
  const doubtful = words.filter((name) => /\.(?:m?js|css)$/.test(name) && /[A-Z]/.test(parse(name).name.slice(-8)));
  const entries = words.filter((name) => isInPage(name) && (isIndex(name) || doubtful.includes(name)));
  return new Set([...random, ...entries, ...importedBy(root, [...scripts, ...entries], doubtful)]);
}

/** Returns the `names` that a script imports or preloads. Files from `public/` have absolute paths instead. */
function importedBy(root: string, scripts: readonly string[], names: readonly string[]): string[] {
  if (names.length === 0) return [];
  return scripts.flatMap((script) => {
    const text = textOf(join(root, script));
    return names.filter((name) => text.includes(`./${basename(name)}`) || text.includes(`"${name.slice(1)}"`));
  });
}

/** The text of a file; empty if it is missing, unreadable or too large, so that it proves nothing. */
function textOf(path: string): string {
  return orElse(() => {
    const stats = statSync(path);
    return stats.isFile() && stats.size <= TEXT_BYTES_MAX ? readFileSync(path, "utf8") : "";
  }, "");
}

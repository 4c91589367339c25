import { dirname, relative, resolve, sep } from "node:path";

/** The fields of a source map (ECMA-426) that Cell uses. */
interface SourceMap {
  sources: string[];
  mappings: string;
}

/** How a bundle's source map is attached to it. */
export interface MapOptions {
  /** The folder that the bundler ran in. The map's paths are relative to it. */
  workingFolder: string;
  /** The number of lines removed from the start of the bundle since the map was made. */
  linesRemoved: number;
}

/**
 * Returns the inline source map comment for a bundle. Paths are made relative to the sources' common folder, so that
 * the map does not depend on their location. The source text is omitted: stack traces need only positions, and every
 * instance keeps the whole comment in memory.
 */
export function inlineSourceMap(text: string, { workingFolder, linesRemoved }: MapOptions): string {
  const { sources, mappings } = JSON.parse(text) as SourceMap;
  const paths = sources.map((source) => resolve(workingFolder, source));
  const folder = commonFolder(paths);
  const map = {
    version: 3,
    sources: paths.map((path) => relative(folder, path)),
    // The runtime rejects a map without `sourcesContent`.
    sourcesContent: paths.map(() => null),
    names: [],
    mappings: mappings.slice(linesRemoved),
  };
  const encoded = Buffer.from(JSON.stringify(map)).toString("base64");
  return `//# sourceMappingURL=data:application/json;base64,${encoded}\n`;
}

/** The innermost folder that all files are in. */
export function commonFolder(paths: readonly string[]): string {
  const [first, ...rest] = paths.map((path) => dirname(path).split(sep));
  let shared = first ?? [];
  for (const parts of rest) {
    const difference = shared.findIndex((part, index) => part !== parts[index]);
    if (difference !== -1) shared = shared.slice(0, difference);
  }
  return shared.join(sep) || sep;
}

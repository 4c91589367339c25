import type { HistoryLine, ReleaseCatalog, ReleaseDependency } from "../core/mod.ts";

/** Wraps a catalog to hide the dependencies that `isCut` selects, so that a resolution does not follow them. */
export function withoutDependencies(
  catalog: ReleaseCatalog,
  isCut: (dependency: ReleaseDependency) => boolean,
): ReleaseCatalog {
  const cut = (line: HistoryLine): HistoryLine => {
    const { record } = line;
    if (record.kind !== "release" || !record.dependencies.some(isCut)) return line;
    return { ...line, record: { ...record, dependencies: record.dependencies.filter((one) => !isCut(one)) } };
  };
  return {
    async history(authority, mirrors) {
      const history = await catalog.history(authority, mirrors);
      return { ...history, lines: history.lines.map(cut) };
    },
    hint: (want) => catalog.hint?.(want),
    schema: (release) => catalog.schema(release),
  };
}

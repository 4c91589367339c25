import { readFileSync } from "node:fs";
import { locate } from "../schema/typescript/mod.ts";
import {
  bundle,
  bundledFiles,
  type ImportGraph,
  isInstalled,
  locationDependence,
  renamesOwnCode,
  workingPathWarnings,
} from "./bundler/mod.ts";
import { hooksOf, programSettings, type ServiceConfig } from "./config/mod.ts";
import { isInWalMode } from "./format/mod.ts";
import type { CodeRequest, PackedCode } from "./unbundled/mod.ts";

/** The maximum number of warnings to list. The rest are only counted. */
const WARNINGS_LISTED_MAX = 10;

/** Packs a service as a bundle where that is safe, else as a tree. Throws INVALID_ARGUMENT with the problems of the source. */
export async function packCode(request: CodeRequest): Promise<PackedCode> {
  const { file, config, options, macroCommand } = request;
  const graph = await bundle(file, options, macroCommand);
  const code: PackedCode = needsTree(config, graph)
    ? await (await import("./unbundled/mod.ts")).packTree(request)
    : { files: bundledFiles(file, graph), services: graph.services, warnings: [], notes: [] };
  const own = graph.files.filter((input) => !isInstalled(input));
  const shown = Object.keys({ ...code.tree?.shown, ...code.tree?.writable });
  const warnings = [
    ...macroWarnings(graph, code),
    ...code.warnings,
    ...workingPathWarnings(file, own, shown),
    ...absenceWarnings(graph),
  ];
  const hidden = warnings.length - WARNINGS_LISTED_MAX;
  return {
    ...code,
    notes: [...graph.macros.printed, ...code.notes],
    warnings: hidden > 0 ? [...warnings.slice(0, WARNINGS_LISTED_MAX), `and ${hidden} more such places`] : warnings,
  };
}

/** Whether the service must be packed as a tree of files, because a bundle would behave differently. */
export function needsTree(config: ServiceConfig, graph: ImportGraph): boolean {
  const { files = [], external = [], writable = [] } = config;
  return files.length + external.length + writable.length > 0 || programSettings(config).http?.static !== undefined ||
    hooksOf(config).length > 0 || !graph.isFaithful ||
    graph.files.some((input) => locationDependence(input) !== undefined) || renamesOwnCode(graph) ||
    // The bundler would copy an imported database without the commits in its `-wal`.
    graph.files.some((input) => !isInstalled(input) && isInWalMode(input));
}

/**
 * Returns a warning for each call of a Bun macro. An unbundled package (a tree) contains the source, so its macros run
 * again at every start.
 */
function macroWarnings({ macros }: ImportGraph, { tree }: PackedCode): string[] {
  const what = tree === undefined
    ? "a macro has run here. Anything that it read of clock, environment or files is now part of the package"
    : "this service is packed as files, so the macro runs again at every start, with the clock and environment of the instance";
  return macros.calls.map((call) => `${call}: ${what}`);
}

/**
 * Warns of imports that are not installed: one line for each in the user's code, and one for all those in npm packages.
 */
function absenceWarnings({ absent }: ImportGraph): string[] {
  const own = [...absent].filter(([, importer]) => !isInstalled(importer)).map(([name, importer]) => {
    const text = readFileSync(importer, "utf8");
    const offset = Math.max(0, ...["'", '"', "`"].map((quote) => text.lastIndexOf(`${quote}${name}${quote}`)));
    return `${importer}:${
      locate(text, offset, 1).line
    }: ${name} is not installed, so this import fails when it is reached`;
  });
  const others = [...absent].filter(([, importer]) => isInstalled(importer)).map(([name]) => name).sort();
  if (others.length === 0) return own;
  return [...own, `npm packages import these when they need them, and they are not installed: ${others.join(", ")}`];
}

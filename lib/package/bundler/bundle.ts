import { basename } from "node:path";
import { CellError } from "../../base/mod.ts";
import type { BunTsconfigOptions } from "../../schema/typescript/mod.ts";
import { type ImportGraph, importGraph, isInstalled } from "./import_graph.ts";
import { CODE_FILE, isFileName } from "../format/mod.ts";
import { inlineSourceMap } from "./source_map.ts";

/** Matches the `#!` line of a script. */
const HASHBANG = /^#!.*\n/;
/** Matches the debug id at the end of the bundler's output, a hash that depends on the machine's paths. */
const DEBUG_ID = /\n\/\/# debugId=[0-9A-F]*\s*$/;

/**
 * The placeholder before the path of a file asset in the bundle. It is later replaced by an expression with
 * `import.meta.dir` of exactly the same length, so that the source map's columns stay valid.
 */
const FILE_PREFIX = "cell-package-file";
const FILE_REFERENCE = new RegExp(`(["'\`])${FILE_PREFIX}(?=file-[0-9a-z]+\\.)`, "g");
const FILE_EXPRESSION = "import.meta.dir+$1/";

/**
 * Bundles a file with everything that it imports, except for "cell" and "cell:*". `options` are those of its tsconfig.json.
 * For `macroCommand` see `BuildOptions`. Throws INVALID_ARGUMENT with every problem of the user's files and its place.
 */
export async function bundle(
  file: string,
  options: BunTsconfigOptions,
  macroCommand?: readonly string[],
): Promise<ImportGraph> {
  const config: Bun.BuildConfig = {
    entrypoints: [file],
    sourcemap: "external",
    // Strip comments, which contain paths, and whitespace, which costs memory. Keep names for stack traces.
    minify: { whitespace: true },
    naming: { asset: "file-[hash].[ext]" },
    publicPath: FILE_PREFIX,
  };
  const graph = await importGraph({ source: file, options, config, macroCommand, mayBeUnreadable: isInstalled });
  refusePages(file, graph.files);
  return graph;
}

/**
 * Returns the files of a bundled package by name: the code as `service.js`, and its imported assets. The same sources
 * give the same bytes at any path and on any machine.
 */
export function bundledFiles(file: string, { outputs }: ImportGraph): Map<string, Uint8Array> {
  const files = new Map<string, Uint8Array>();
  let code = "";
  let map = "";
  for (const output of outputs) {
    if (output.kind === "entry-point") code = new TextDecoder().decode(output.bytes);
    else if (output.kind === "sourcemap") map = new TextDecoder().decode(output.bytes);
    else files.set(fileName(file, output.path), output.bytes);
  }
  refuseOutside(file, code);
  files.set(CODE_FILE, new TextEncoder().encode(finished(code, map)));
  return files;
}

/** Finishes a bundle for storage: fixes the paths of its assets, and appends its source map. */
function finished(code: string, map: string): string {
  const text = code.replaceAll(FILE_REFERENCE, FILE_EXPRESSION).replace(HASHBANG, "").replace(DEBUG_ID, "\n");
  return text + inlineSourceMap(map, { workingFolder: process.cwd(), linesRemoved: HASHBANG.test(code) ? 1 : 0 });
}

/** Throws if the bundle imports a file that it does not contain. */
function refuseOutside(file: string, code: string): void {
  const imports = new Bun.Transpiler({ loader: "js" }).scanImports(code.replace(HASHBANG, "")).map(({ path }) => path);
  const outside = imports.find((path) => path.startsWith(".") || path.startsWith("/"));
  if (outside === undefined) return;
  throw new CellError(
    "INVALID_ARGUMENT",
    `bundling ${file}: the import of "${outside}" cannot be put into a package, so it would not be found where the ` +
      'service runs. Import the file with { type: "file" }, which gives its path, and open it from there.',
  );
}

/**
 * Throws if the code imports an HTML page. Such an import is built for browsers, with paths that only work in the
 * source folder.
 */
function refusePages(file: string, inputs: readonly string[]): void {
  const page = inputs.find((path) => path.endsWith(".html") && !isInstalled(path));
  if (page === undefined) return;
  throw new CellError(
    "INVALID_ARGUMENT",
    `bundling ${file}: it imports the page ${basename(page)}, which a package cannot hold. Import it as text, ` +
      'with { type: "text" }, or as a file, with { type: "file" }.',
  );
}

function fileName(file: string, outputPath: string): string {
  const name = basename(outputPath);
  if (isFileName(name)) return name;
  throw new CellError(
    "INVALID_ARGUMENT",
    `bundling ${file}: the name of an imported file, which became ${JSON.stringify(name)}, ends in characters that ` +
      "a package cannot hold. Give it an extension of letters and digits.",
  );
}

import { isBuiltin } from "node:module";
import { resolve } from "node:path";
import { bundleError } from "./bundle_errors.ts";
import { type MacroUse, runWithMacros } from "./bun_macros/spawn_bundler.ts";
import {
  type BundlerOutput,
  type BundlerResult,
  type BundlerRun,
  isRefusedMacro,
  runBundler,
  SERVICE_PREFIX,
} from "./run_bundler.ts";

/** Names another Bun executable whose bundler builds the package, to reproduce a package of an earlier Cell. */
export const BUNDLER_VARIABLE = "CELL_BUNDLER";

const NO_MACROS: MacroUse = { calls: [], modules: [], printed: [] };
/** The maximum number of bundler runs. Each run finds failures that earlier failures had hidden. */
const ROUNDS_MAX = 8;

/** One import that the bundler followed. Paths are absolute and without links. */
export interface Edge {
  readonly importer: string;
  readonly specifier: string;
  readonly file: string;
  readonly isRequired: boolean;
  /** Whether the code can catch a failure of this import, as with `import()`. */
  readonly isLazy: boolean;
}

/** The files reachable from some entry files, and the imports between them. */
export interface ImportGraph {
  readonly outputs: readonly BundlerOutput[];
  readonly files: readonly string[];
  readonly edges: readonly Edge[];
  /** The other services that are imported, sorted. */
  readonly services: readonly string[];
  /** Whether the bundle behaves like its sources: no file was unreadable, rewritten or mistranslated. */
  readonly isFaithful: boolean;
  /** The files that the bundler cannot read or follow, with the reason. */
  readonly unreadable: ReadonlyMap<string, string>;
  /** The packages that are imported at run time but not installed, each with one importing file. */
  readonly absent: ReadonlyMap<string, string>;
  readonly macros: MacroUse;
}

/** The input of `importGraph`. */
export interface GraphRequest extends Pick<BundlerRun, "source" | "options" | "config"> {
  /** See `BuildOptions.macroCommand`. */
  readonly macroCommand: readonly string[] | undefined;
  /** Whether an error in this file is recorded in `unreadable` instead of being thrown. */
  readonly mayBeUnreadable: (file: string) => boolean;
}

/** Whether a file belongs to an installed package. */
export function isInstalled(file: string): boolean {
  return file.includes("/node_modules/");
}

/** Runs the bundler and returns the import graph. Throws INVALID_ARGUMENT with every fatal error and its position. */
export async function importGraph(request: GraphRequest): Promise<ImportGraph> {
  const unreadable = new Map<string, string>();
  const absent = new Map<string, string>();
  const { source, options, config, macroCommand, mayBeUnreadable } = request;
  for (let round = 1;; round++) {
    const run = { source, options, config, external: [...absent.keys()], emptied: [...unreadable.keys()] };
    const { result, macros } = await runAnywhere(run, macroCommand);
    if (result.success) {
      return {
        ...graphOf(result, absent),
        unreadable,
        isFaithful: unreadable.size === 0 && !result.hasRewritten && !hasUnboundReExport(result),
        macros,
      };
    }
    const fatal = result.errors.filter(({ message, position, lazyImport }) => {
      const file = position?.file ?? "";
      // A missing `import()` fails only when it runs, so the code may never reach it, or may catch the error.
      if (lazyImport !== undefined && !/^[./]/.test(lazyImport)) absent.set(lazyImport, file);
      else if (file !== "" && mayBeUnreadable(file)) unreadable.set(file, message);
      else return true;
      return false;
    });
    if (fatal.length > 0) throw bundleError(source, fatal);
    if (round === ROUNDS_MAX) throw bundleError(source, result.errors);
  }
}

/**
 * Runs the bundler in this process, and again in a child process if the source calls a macro. The runtime never runs
 * the macros of npm packages.
 */
async function runAnywhere(
  run: BundlerRun,
  macroCommand: readonly string[] | undefined,
): Promise<{ result: BundlerResult; macros: MacroUse }> {
  const runtime = process.env[BUNDLER_VARIABLE];
  const result =
    await (runtime ? (await import("./other_runtime.ts")).runInOtherRuntime(runtime, run) : runBundler(run));
  const hasMacros = result.errors.some((error) => isRefusedMacro(error) && !isInstalled(error.position?.file ?? ""));
  return hasMacros && macroCommand !== undefined
    ? await runWithMacros(macroCommand, run)
    : { result, macros: NO_MACROS };
}

/**
 * Whether the bundle has a broken re-export. For `export * from "cell:NAME"` in an imported file, the bundler uses a
 * variable that it never declares.
 */
function hasUnboundReExport({ outputs }: BundlerResult): boolean {
  return outputs.filter(({ kind }) => kind === "entry-point").some(({ bytes }) => {
    const code = new TextDecoder().decode(bytes);
    return code.matchAll(/__reExport\([\w$]+, ?(cell_\w+)\)/g).some(([, name]) => !code.includes(`as ${name} from`));
  });
}

function graphOf(
  built: BundlerResult,
  absent: Map<string, string>,
): Omit<ImportGraph, "unreadable" | "isFaithful" | "macros"> {
  const inputs = Object.entries(built.inputs);
  const edges: Edge[] = [];
  const services = new Set<string>();
  for (const [input, { imports }] of inputs) {
    const importer = resolve(input);
    for (const { path, original, external, kind } of imports) {
      if (path.startsWith(SERVICE_PREFIX)) services.add(path.slice(SERVICE_PREFIX.length));
      else if (!external && original !== undefined) {
        const isRequired = kind === "require-call";
        const isLazy = kind === "dynamic-import";
        edges.push({ importer, specifier: original, file: resolve(path), isRequired, isLazy });
      } else if (external && kind === "dynamic-import" && !isInstalled(importer) && isPackageName(path)) {
        absent.set(path, importer);
      }
    }
  }
  const files = inputs.map(([input]) => resolve(input));
  return { outputs: built.outputs, files, edges, services: [...services].sort(), absent };
}

/** Whether a specifier names an npm package, and no file and no module of the runtime. */
export function isPackageName(specifier: string): boolean {
  return !/^[./]|^(?:cell|bun)$|:/.test(specifier) && !isBuiltin(specifier);
}

import { closeSync } from "node:fs";
import { isBuiltin } from "node:module";
import { resolve } from "node:path";
import type { BunPlugin } from "bun";
import type { RuntimeOptions } from "../schema/typescript/mod.ts";
import { looseMetadataPlugin, tsconfigText } from "../service/mod.ts";
import { anonymousFile } from "../sys/mod.ts";
import { foreignCodePlugins } from "../trust/mod.ts";
import { bundleError } from "./bundle_problems.ts";

/** How the name of another service is imported. */
export const SERVICE_PREFIX = "cell:";
/** Each round finds the failures that those of the round before have hidden. */
const ROUNDS_MAX = 8;

/** One import that the bundler followed. Paths are absolute and without links. */
export interface Edge {
  readonly importer: string;
  readonly specifier: string;
  readonly file: string;
  readonly isRequired: boolean;
  /** Whether the code may handle its failure, as that of an `import()`. */
  readonly isLazy: boolean;
}

/** The files that some entries lead to. */
export interface ImportGraph {
  readonly outputs: readonly Bun.BuildArtifact[];
  readonly files: readonly string[];
  readonly edges: readonly Edge[];
  /** The other services that are imported, sorted. */
  readonly services: readonly string[];
  /** Whether the outputs are what the files say: none is unreadable, and none had to be rewritten. */
  readonly isFaithful: boolean;
  /** The files that the bundler cannot read or follow, with the reason. */
  readonly unreadable: ReadonlyMap<string, string>;
  /** The packages that are not installed and that code asks for while it runs, each with a file that does. */
  readonly absent: ReadonlyMap<string, string>;
}

/** What the bundler is given. */
export interface GraphRequest {
  /** The service's file: it decides whose files count. */
  readonly source: string;
  readonly options: RuntimeOptions;
  readonly config: Bun.BuildConfig;
  /** See `BuildOptions.refusesMacros`. */
  readonly refusesMacros: boolean;
  /** Whether a mistake in a file is noted in `unreadable`, and is no error. */
  readonly isForgiven: (file: string) => boolean;
}

/** Whether a file belongs to an installed package. */
export function isInstalled(file: string): boolean {
  return file.includes("/node_modules/");
}

/** Runs the bundler. Throws INVALID_ARGUMENT with every mistake that is not forgiven, and its place. */
export async function importGraph(request: GraphRequest): Promise<ImportGraph> {
  const unreadable = new Map<string, string>();
  const absent = new Map<string, string>();
  const rewritten = new Set<string>();
  const { options, refusesMacros } = request;
  for (let round = 1;; round++) {
    const built = await runBundler(request, [...absent.keys()], [
      ...(unreadable.size === 0 ? [] : [emptying([...unreadable.keys()])]),
      ...(options["emitDecoratorMetadata"] === true
        ? [looseMetadataPlugin(tsconfigText(options), rewritten, refusesMacros)]
        : []),
    ]);
    if (built.success) {
      return { ...graphOf(built, absent), unreadable, isFaithful: unreadable.size + rewritten.size === 0 };
    }
    const fatal = built.logs.filter((log) => {
      const file = log.position?.file ?? "";
      if (log.level !== "error") return false;
      if (isAbsentPackage(log)) absent.set(log.specifier, file);
      else if (file !== "" && request.isForgiven(file)) unreadable.set(file, log.message);
      else return true;
      return false;
    });
    if (fatal.length > 0) throw bundleError(request.source, fatal);
    if (round === ROUNDS_MAX) throw bundleError(request.source, built.logs);
  }
}

/** An `import()` fails when it is reached and not before, so the code may never notice or may handle it. */
function isAbsentPackage(log: BuildMessage | ResolveMessage): log is ResolveMessage {
  return "importKind" in log && String(log.importKind) === "dynamic-import" && !/^[./]/.test(log.specifier);
}

async function runBundler(
  { source, options, config, refusesMacros }: GraphRequest,
  absent: readonly string[],
  plugins: readonly BunPlugin[],
): Promise<Bun.BuildOutput> {
  // Without a tsconfig.json of ours the bundler takes the nearest one of each file, whoever wrote it.
  const tsconfig = anonymousFile(tsconfigText(options));
  try {
    return await Bun.build({
      ...config,
      ...(refusesMacros && { macros: false }),
      target: "bun",
      format: "esm",
      external: ["cell", `${SERVICE_PREFIX}*`, ...absent],
      // Code sees the environment of the instance, not that of the machine that built it.
      env: "disable",
      define: { "process.env.NODE_ENV": "process.env.NODE_ENV" },
      tsconfig: `/dev/fd/${tsconfig}`,
      plugins: [...foreignCodePlugins(source), ...plugins],
      metafile: true,
      throw: false,
    });
  } finally {
    closeSync(tsconfig);
  }
}

/** Any name can be imported from a CommonJS module, so the importers of these files stay valid. */
function emptying(files: readonly string[]): BunPlugin {
  const filter = new RegExp(`^(?:${files.map((file) => file.replace(/[^\w/]/g, "\\$&")).join("|")})$`);
  return {
    name: "cell: unreadable files",
    setup: (build) => void build.onLoad({ filter }, () => ({ contents: "module.exports = globalThis;", loader: "js" })),
  };
}

function graphOf(built: Bun.BuildOutput, absent: Map<string, string>): Omit<ImportGraph, "unreadable" | "isFaithful"> {
  const inputs = Object.entries(built.metafile?.inputs ?? {});
  const edges: Edge[] = [];
  const services = new Set<string>();
  for (const [input, { imports }] of inputs) {
    const importer = resolve(input);
    for (const { path, original, external, kind } of imports) {
      if (path.startsWith(SERVICE_PREFIX)) services.add(path.slice(SERVICE_PREFIX.length));
      else if (!external && original !== undefined) {
        const [isRequired, isLazy] = [kind === "require-call", kind === "dynamic-import"];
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

import type { BunPlugin } from "bun";
import type { BunTsconfigOptions } from "../../schema/typescript/mod.ts";
import { bundlerMode, looseMetadataPlugin, tsconfigText } from "../../service/mod.ts";
import { rereadableFile } from "../../host/sys/mod.ts";
import { foreignCodePlugins } from "../../host/file_trust/mod.ts";

/** The prefix of the import specifiers of other services. */
export const SERVICE_PREFIX = "cell:";

/** The input of one bundler run. Like the result, it is plain data, so that a child process can do the run. */
export interface BundlerRun {
  /** The service's entry file, which determines which users' files are trusted. */
  readonly source: string;
  readonly options: BunTsconfigOptions;
  readonly config: Bun.BuildConfig;
  /** The specifiers to leave as imports instead of bundling them. */
  readonly external: readonly string[];
  /** The files to replace with empty modules. */
  readonly emptied: readonly string[];
}

/** A file that the bundler has made. */
export interface BundlerOutput extends Pick<Bun.BuildArtifact, "kind" | "path"> {
  readonly bytes: Uint8Array;
}

/** A mistake that the bundler has found. */
export interface BundlerError {
  readonly message: string;
  readonly position: Pick<Position, "file" | "line" | "column" | "length" | "lineText"> | undefined;
  /** The specifier of an `import()` that could not be resolved. */
  readonly lazyImport: string | undefined;
}

type Position = NonNullable<BuildMessage["position"]>;

/** The outcome of a run. */
export interface BundlerResult {
  readonly success: boolean;
  readonly errors: readonly BundlerError[];
  readonly outputs: readonly BundlerOutput[];
  readonly inputs: Bun.BuildMetafile["inputs"];
  /** Whether `looseMetadataPlugin` rewrote a source file for `emitDecoratorMetadata` before it was bundled. */
  readonly hasRewritten: boolean;
}

/** Runs the bundler in this process. Macros run only with `macroPlugin`, which sees the files before other plugins do. */
export async function runBundler(
  { source, options, config, external, emptied }: BundlerRun,
  macroPlugin?: BunPlugin,
): Promise<BundlerResult> {
  const rewritten = new Set<string>();
  const refusesMacros = macroPlugin === undefined;
  // Always pass a tsconfig.json. Otherwise the bundler uses the one nearest to each file, even another user's.
  using tsconfig = rereadableFile("tsconfig.json", tsconfigText(options));
  const { success, logs, outputs, metafile } = await Bun.build({
    ...config,
    ...(refusesMacros && { macros: false }),
    target: "bun",
    format: "esm",
    external: ["cell", `${SERVICE_PREFIX}*`, ...external],
    // Code sees the environment of the instance, not that of the machine that built it.
    env: "disable",
    ...bundlerMode(),
    define: { "process.env.NODE_ENV": "process.env.NODE_ENV" },
    tsconfig: tsconfig.path,
    plugins: [
      ...foreignCodePlugins(source),
      ...(emptied.length === 0 ? [] : [emptying(emptied)]),
      ...(refusesMacros ? [] : [macroPlugin]),
      ...(options["emitDecoratorMetadata"] === true
        ? [looseMetadataPlugin(tsconfigText(options), rewritten, refusesMacros)]
        : []),
    ],
    metafile: true,
    throw: false,
  });
  return {
    success,
    errors: logs.filter(({ level }) => level === "error").map(errorOf),
    outputs: await Promise.all(outputs.map(outputOf)),
    inputs: metafile?.inputs ?? {},
    hasRewritten: rewritten.size > 0,
  };
}

/** Whether the error reports a macro call while macros were disabled. */
export function isRefusedMacro({ message }: Pick<BundlerError, "message">): boolean {
  return message.startsWith("Macros are disabled");
}

/** Whether a runtime error means that a macro or its module has thrown. Such an error lacks the macro's own message. */
export function isMacroFailure(message: string): boolean {
  return /This macro threw an exception|The macro failed: MacroLoadError/.test(message);
}

async function outputOf(output: Bun.BuildArtifact): Promise<BundlerOutput> {
  return { kind: output.kind, path: output.path, bytes: new Uint8Array(await output.arrayBuffer()) };
}

function errorOf(log: BuildMessage | ResolveMessage): BundlerError {
  const lazyImport = "importKind" in log && String(log.importKind) === "dynamic-import" ? log.specifier : undefined;
  if (log.position === null || log.position.file === "") {
    return { message: log.message, position: undefined, lazyImport };
  }
  const { file, line, column, length, lineText } = log.position;
  return { message: log.message, position: { file, line, column, length, lineText }, lazyImport };
}

/**
 * Returns a plugin that replaces files with CommonJS stubs. Any name can be imported from those, so importers stay
 * valid.
 */
function emptying(files: readonly string[]): BunPlugin {
  const filter = new RegExp(`^(?:${files.map((file) => file.replace(/[^\w/]/g, "\\$&")).join("|")})$`);
  return {
    name: "cell: unreadable files",
    setup: (build) => void build.onLoad({ filter }, () => ({ contents: "module.exports = globalThis;", loader: "js" })),
  };
}

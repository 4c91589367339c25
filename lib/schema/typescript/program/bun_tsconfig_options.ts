import { join } from "node:path";
import type ts from "typescript";

/** The tsconfig.json options that the runtime and its bundler use. `extends` is resolved, and paths are absolute. */
export interface BunTsconfigOptions {
  readonly baseUrl?: string;
  readonly paths?: { readonly [pattern: string]: readonly string[] };
  readonly [option: string]: unknown;
}

/** The options that are copied unchanged. */
const PLAIN_OPTIONS = [
  "emitDecoratorMetadata",
  "experimentalDecorators",
  "jsxFactory",
  "jsxFragmentFactory",
  "jsxImportSource",
  "moduleSuffixes",
  "useDefineForClassFields",
  "verbatimModuleSyntax",
];

/** Extracts the options that the runtime uses from a tsconfig.json in `folder`. Returns undefined if there are none. */
export function bunTsconfigOptionsOf(
  compiler: typeof ts,
  options: ts.CompilerOptions,
  folder: string,
): BunTsconfigOptions | undefined {
  const found: { [option: string]: unknown } = {};
  for (const name of PLAIN_OPTIONS) if (options[name] !== undefined) found[name] = options[name];
  if (options.jsx !== undefined) found["jsx"] = jsxName(compiler, options.jsx);
  if (options.baseUrl !== undefined) found["baseUrl"] = options.baseUrl;
  if (options.paths !== undefined) {
    const base = options.baseUrl ?? (options["pathsBasePath"] as string | undefined) ?? folder;
    const absolute = (path: string): string => path.startsWith("/") ? path : join(base, path);
    found["paths"] = Object.fromEntries(
      Object.entries(options.paths).map(([pattern, paths]) => [pattern, paths.map(absolute)]),
    );
  }
  return Object.keys(found).length === 0 ? undefined : found;
}

/** Returns the tsconfig.json spelling of a `jsx` value. */
function jsxName({ JsxEmit }: typeof ts, jsx: ts.JsxEmit): string {
  const names = {
    [JsxEmit.None]: "preserve",
    [JsxEmit.Preserve]: "preserve",
    [JsxEmit.React]: "react",
    [JsxEmit.ReactNative]: "react-native",
    [JsxEmit.ReactJSX]: "react-jsx",
    [JsxEmit.ReactJSXDev]: "react-jsxdev",
  };
  return names[jsx];
}

import { join } from "node:path";
import type ts from "typescript";

/** What the runtime and its bundler heed of a tsconfig.json, complete in itself: `extends` is resolved, paths are absolute. */
export interface BunTsconfigOptions {
  readonly baseUrl?: string;
  readonly paths?: { readonly [pattern: string]: readonly string[] };
  readonly [option: string]: unknown;
}

/** Taken over as they are. */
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

/** The runtime's part of the options of a tsconfig.json in `folder`; undefined if they have nothing for it. */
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

/** As it is written in a tsconfig.json. */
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

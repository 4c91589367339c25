/** Finds the native files of a package, and the dependencies that they belong to. */
import { readFileSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { orElse } from "../base/mod.ts";
import { hasNativeMagic, MAGIC_BYTES, NATIVE_MARKS, platformsOf, PROJECT_FOLDER } from "./format/mod.ts";
import type { PackedCode } from "./unbundled/mod.ts";
import { type FileContent, headOf, nativeExcerpt } from "./store/mod.ts";

/** Most files of a large package have these endings, and need not be opened. */
const TEXT_FILE = /\.(?:[cm]?[jt]sx?|json|map|md|py[ci]?|[mp]o|html|css|svg|txt|php|rb|h)$/;
const NPM_PACKAGE = /^.*\/node_modules\/((?:@[^/]+\/)?[^/]+)\//;
const PYTHON_MODULE = /\.(?:(?:cpython-3(\d+)[^./]*|abi3)\.so|(?:[^./]+\.)?pyd)$/;
/** Matches the words by which the names of one file for several platforms differ. */
const PLATFORM_WORD =
  /[-_.]?(?<![a-z])(?:linux(?:musl)?|darwin|mac(?:os)?|osx|win(?:32|dows)|x64|x86[-_]64|amd64|aarch64|arm(?:64|v\d)?|ia32|musl|gnu|glibc|msvc|universal)(?![a-z])/gi;
/** These well-known modules have a fallback, or serve only a build, although their packages do not say so. */
const DISPENSABLE =
  /\/(?:_speedups|_yaml|cyextension|ssh2|bufferutil|utf-8-validate)[./]|__mypyc\.|\/@(?:next\/swc|rollup\/rollup|rolldown\/binding|tailwindcss\/oxide)-|\/lightningcss-/;

/** The needs of one native file. */
export interface NativeFile {
  readonly platforms: readonly string[];
  /** The only version of Python that loads it. */
  readonly python?: string | undefined;
  /** The NODE_MODULE_VERSION of an addon that does not use Node-API. */
  readonly nodeAbi?: string | undefined;
  /** The oldest version of glibc that it runs with. */
  readonly glibc?: string | undefined;
}

/** Native files of which a machine needs one. */
export interface NativeCode {
  /** The name of an npm package, or a path in the service's folder. */
  readonly owner: string;
  readonly files: readonly NativeFile[];
  /** Whether it is an addon or a Python module without a known fallback. Any other file may never be run. */
  readonly isRequired: boolean;
}

/** Lists the native code of a tree. The folder `served` is left out, because its programs are downloads. */
export function nativeCodeOf({ files, tree }: Pick<PackedCode, "files" | "tree">, served?: string): NativeCode[] {
  const folder = tree?.folder ?? PROJECT_FOLDER;
  const downloads = served === undefined ? undefined : join(folder, served, "/");
  const found = [...files].flatMap(([name, content]) => {
    const isDownload = downloads !== undefined && name.startsWith(downloads) && !isModule(name);
    const file = isDownload || TEXT_FILE.test(name) ? undefined : nativeFileOf(name, content);
    return file === undefined ? [] : [{ name, file, npmPackage: NPM_PACKAGE.exec(name)?.[1] }];
  });
  const optional = found.some(({ npmPackage }) => npmPackage) ? optionalPackages(files) : new Map<string, string>();
  const owned = found.map(({ name, file, npmPackage }) => {
    // A package for one platform, such as @img/sharp-linux-x64, belongs to the package that chooses among them.
    const chooser = npmPackage?.match(PLATFORM_WORD) ? optional.get(npmPackage) : undefined;
    const owner = chooser || npmPackage || relative(folder, name).replace(PYTHON_MODULE, "");
    const hasFallback = optional.has(owner) || DISPENSABLE.test(name) ||
      (PYTHON_MODULE.test(name) && files.has(name.replace(PYTHON_MODULE, ".py")));
    return { owner, file, isRequired: isModule(name) && !hasFallback };
  });
  return [...Map.groupBy(owned, ({ owner }) => owner.replace(PLATFORM_WORD, "")).values()].map((group) => {
    const isRequired = group.some((one) => one.isRequired);
    const needed = group.filter((one) => one.isRequired === isRequired);
    return { owner: group[0]!.owner, files: needed.map(({ file }) => file), isRequired };
  });
}

function isModule(name: string): boolean {
  return name.endsWith(".node") || PYTHON_MODULE.test(name);
}

function nativeFileOf(name: string, content: FileContent): NativeFile | undefined {
  const head = headOf(content, MAGIC_BYTES);
  if (head.startsWith("MZ") && isModule(name)) return { platforms: ["windows"] };
  if (!hasNativeMagic(head)) return undefined;
  const bytes = nativeExcerpt(content);
  const platforms = platformsOf(bytes);
  if (platforms.length === 0) return undefined;
  const python = PYTHON_MODULE.exec(name)?.[1];
  const glibcMinors = platforms[0]!.endsWith("-glibc") ? numbersAfter(NATIVE_MARKS.glibcMinor, bytes) : [];
  // The end of a chunk may have cut a number short.
  const nodeAbis = name.endsWith(".node") ? numbersAfter(NATIVE_MARKS.nodeAbi, bytes) : [];
  return {
    platforms,
    python: python && `3.${python}`,
    nodeAbi: nodeAbis.length === 0 ? undefined : String(Math.max(...nodeAbis)),
    glibc: glibcMinors.length === 0 ? undefined : `2.${Math.max(...glibcMinors)}`,
  };
}

function numbersAfter(prefix: string, bytes: Buffer): number[] {
  const numbers = new Set<number>();
  for (let at = bytes.indexOf(prefix); at !== -1; at = bytes.indexOf(prefix, at)) {
    at += prefix.length;
    numbers.add(parseInt(bytes.toString("latin1", at, at + 3)));
  }
  return [...numbers].filter(Number.isInteger);
}

/** Maps each npm package that is only ever optional to its dependent, which is "" for the project itself. */
function optionalPackages(files: PackedCode["files"]): Map<string, string> {
  const optional = new Map<string, string>();
  const required = new Set<string>();
  for (const [name, content] of files) {
    if (basename(name) !== "package.json") continue;
    const { dependencies, optionalDependencies } = orElse(() => Object(JSON.parse(String(bytesOf(content)))), {});
    const own = Object.keys(optionalDependencies ?? {});
    for (const one of own) optional.set(one, NPM_PACKAGE.exec(name)?.[1] ?? "");
    for (const one of Object.keys(dependencies ?? {})) if (!own.includes(one)) required.add(one);
  }
  return new Map(optional.entries().filter(([name]) => !required.has(name)));
}

function bytesOf(content: FileContent): Buffer {
  return content instanceof Uint8Array ? Buffer.from(content) : readFileSync(content.path);
}

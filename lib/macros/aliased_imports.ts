import { statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { configFileOf } from "../schema/typescript/mod.ts";
import { readPlainText } from "./generated_text.ts";

const BARE_IMPORT = /(?:\bfrom|\bimport)\s*\(?\s*["']([^"'\n.][^"'\n]*)["']/g;
const ENDINGS = ["", ".ts", ".tsx", ".mts", "/index.ts", "/index.tsx"];
/** A longer chain of `extends` is a circle. */
const EXTENDS_MAX = 8;

/** The options of a tsconfig.json that give files other names. Folders are absolute. */
interface Aliases {
  baseUrl?: string;
  paths?: { folder: string; patterns: [pattern: string, targets: unknown][] };
}

/**
 * For the project of `entry`, a function that finds the files that a source imports through `paths` or `baseUrl` of the
 * tsconfig.json. It loads no compiler, and follows `extends` only to relative paths.
 */
export function aliasedImports(entry: string): (source: string) => string[] {
  const configFile = configFileOf(entry);
  const aliases = configFile === undefined ? {} : aliasesOf(configFile, 0);
  if (aliases.baseUrl === undefined && aliases.paths === undefined) return () => [];
  return (source) =>
    [...(readPlainText(source) ?? "").matchAll(BARE_IMPORT)].flatMap(([, specifier = ""]) =>
      placesOf(specifier, aliases)
        .flatMap((path) => ENDINGS.map((ending) => path.replace(/\.js$/, "") + ending))
        .find((path) => statSync(path, { throwIfNoEntry: false })?.isFile()) ?? []
    );
}

function placesOf(specifier: string, { baseUrl, paths }: Aliases): string[] {
  const mapped = paths?.patterns.flatMap(([pattern, targets]) => {
    const [head = "", tail] = pattern.split("*");
    const fits = tail === undefined ? specifier === head : specifier.startsWith(head) && specifier.endsWith(tail);
    if (!fits || !Array.isArray(targets)) return [];
    const middle = specifier.slice(head.length, specifier.length - (tail ?? "").length);
    return targets.map((target) => resolve(baseUrl ?? paths.folder, String(target).replace("*", () => middle)));
  });
  return [...mapped ?? [], ...(baseUrl === undefined ? [] : [join(baseUrl, specifier)])];
}

function aliasesOf(configFile: string, depth: number): Aliases {
  const folder = dirname(configFile);
  const config = parseConfig(readPlainText(configFile) ?? readPlainText(`${configFile}.json`) ?? "{}");
  const aliases: Aliases = {};
  for (const base of depth < EXTENDS_MAX ? [fieldOf(config, "extends")].flat() : []) {
    if (typeof base === "string" && base.startsWith(".")) {
      Object.assign(aliases, aliasesOf(join(folder, base), depth + 1));
    }
  }
  const [baseUrl, paths] = ["baseUrl", "paths"].map((name) => fieldOf(fieldOf(config, "compilerOptions"), name));
  if (typeof baseUrl === "string") aliases.baseUrl = resolve(folder, baseUrl);
  if (typeof paths === "object" && paths !== null) {
    // TypeScript prefers the pattern with the longest beginning.
    const patterns = Object.entries(paths).sort(([a], [b]) => b.split("*")[0]!.length - a.split("*")[0]!.length);
    aliases.paths = { folder, patterns };
  }
  return aliases;
}

/** Undefined for a text that is no JSON with comments. The schema reader names the mistake. */
function parseConfig(text: string): unknown {
  try {
    return Bun.JSONC.parse(text);
  } catch {
    return undefined;
  }
}

function fieldOf(value: unknown, name: string): unknown {
  return typeof value === "object" && value !== null ? Reflect.get(value, name) : undefined;
}

import { readFileSync } from "node:fs";
import { type ImportGraph, isInstalled } from "./import_graph.ts";
import { SCRIPT_NAME } from "./location_dependence.ts";

/** Patterns that match a source's classes and top-level functions. */
const DECLARED = [
  /\bclass\s+([\w$]+)/g,
  /^(?:export\s+)?(?:default\s+)?(?:async\s+)?function[\s*]+([\w$]+)/gm,
  /^(?:export\s+)?(?:const|let|var)\s+([\w$]+)(?::[^\n]*?)?\s*=\s*(?:(?:class|function|async)\b|[(<]|[\w$]+\s*=>)/gm,
];
/** Patterns that match a bundle's classes and functions whose names end in a digit. */
const NUMBERED = [
  /\b(?:class|function)[\s*]+([\w$]+\d)(?![\w$])/g,
  /(?<![\w$.])([\w$]+\d)=(?:(?:class|function|async)\b|\(|[\w$]+=>)/g,
];

/**
 * Whether the bundler has renamed one of the user's classes or functions, such as a second `User` to `User2`. That
 * matters because database tables and errors are named after classes. This is a text scan, and a false positive only
 * makes the package larger.
 */
export function renamesOwnCode({ files, outputs }: ImportGraph): boolean {
  const own = files.filter((file) => !isInstalled(file) && SCRIPT_NAME.test(file));
  const declared = new Set(own.flatMap((file) => namesIn(readFileSync(file, "utf8"), DECLARED)));
  const code = new TextDecoder().decode(outputs.find(({ kind }) => kind === "entry-point")!.bytes);
  return namesIn(code, NUMBERED).some((name) =>
    !declared.has(name) && stemsOf(name).some((stem) => declared.has(stem))
  );
}

function namesIn(text: string, patterns: readonly RegExp[]): string[] {
  return patterns.flatMap((pattern) => [...text.matchAll(pattern)].map(([, name]) => name!));
}

/** Returns the names from which the bundler may have made a numbered name: `Vec32` may come from `Vec3` or `Vec`. */
function stemsOf(name: string): string[] {
  return /\d$/.test(name) ? [name.slice(0, -1), ...stemsOf(name.slice(0, -1))] : [];
}

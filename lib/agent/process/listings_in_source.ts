/** Recognizes where a source in one of the usual languages lists a folder of its working directory. */
import { dirname, join } from "node:path";

/** A longer line is minified code or data. */
const LINE_LENGTH_MAX = 500;
const LISTINGS_MAX = 50;
const COMMENT = /^\s*(?:#|\/\/|\/?\*)/;
/** Matches a call that lists a folder, with its receiver and its arguments. */
const LISTING_CALL =
  /(?:(\b\w{0,50}\([^()]*\)|\b\w{1,50}|\([^()]*\))\.)?\b(?:(?:read_?dir|opendir|[ir]?glob)(?:Sync)?|listdir|scandir|iterdir|iter_modules|ParseGlob|(?:Recursive)?DirectoryIterator|listFiles|(?:os|filepath|Files)\.walk(?:Dir)?|Dir\.(?:entries|children|each_child))\(((?:[^()]|\([^()]*\))*)/gi;
/** Matches the argument of a shell's `ls` or `find`, or a word with a wildcard. */
const SHELL_LISTING = /\b(?:ls|find) (?:-\w+ )*([\w./-]+)|(?<=\s)((?:[\w.-]+\/)+[\w-]*\*[\w.]*|\*\.\w+)/g;
const ASSIGNMENT = /^\s*(?:\w+ ){0,3}\$?(\w+)(?:: \w+)? ?:?=(.*)/;
/** Matches the expressions for a folder of the package, which has the files of one release. */
const IN_PACKAGE = /__dirname|import\.meta|__DIR__|__FILE__|__dir__|\.resolve\(\)|realpath/;
const QUOTED = /(["'`])(.*?)\1/g;
/** Matches a relative path that is the first or a named argument of a call. */
const PATH_ARGUMENT = /(?:\(|[({,]\s*\w{1,50}\s?[:=])\s?["'`]([\w.][\w./*-]*)["'`]\s?[,)}]/g;
/** Matches a line that opens single files of a folder, or only builds a path. */
const OPENS_BY_NAME =
  /static|public|assets|dist\b|build\b|serve|send|join|resolve|path\(|require|import|mk_?dir|makedirs/i;

/** A listing of the names in a folder that end with `suffix`. */
export interface Listing {
  readonly folder: string;
  readonly suffix: string;
}

/** Returns the listings in the source `name` whose folder is written in the call, or in a variable that it uses. */
export function listingsIn(name: string, text: string): Listing[] {
  const isShell = name.endsWith(".sh") || /^#!.*sh\b/.test(text);
  if (!isShell && !/dir|glob|walk|iter_modules|listFiles/i.test(text)) return [];
  const lines = codeLines(text);
  const found = lines.values().flatMap((line) => line.matchAll(isShell ? SHELL_LISTING : LISTING_CALL))
    .take(LISTINGS_MAX).map(([, first = "", second = ""]) => `${first} ${second}`.trim()).toArray();
  if (isShell || found.length === 0) return found.map(listingOf);
  const values = new Map(lines.map((line) => ASSIGNMENT.exec(line)).map((match) => [match?.[1], match?.[2]]));
  const expanded = (code: string): string =>
    code.replace(/(["'`]).*?\1|\w+/g, (word) => values.get(word) ?? word).slice(0, LINE_LENGTH_MAX);
  return found.map((call) => expanded(expanded(call))).flatMap((call) => {
    const parts = [...call.matchAll(QUOTED)].map(([, , part]) => part!).filter((part) => !/^utf-?8$/.test(part));
    if (parts.length === 0 || IN_PACKAGE.test(call)) return [];
    // Python leaves the link in the `__file__` of its main script.
    const base = call.includes("__file__") ? dirname(name) : /cwd|getwd/i.test(call) ? "." : "";
    // A bare pattern may belong to a folder that the source does not name.
    if (base === "" && parts[0]!.startsWith("*") && !/^(?:glob )?["'`]/.test(call)) return [];
    return listingOf(join(base, ...parts));
  });
}

/** Returns the folders that a source passes to other code, which may list them. */
export function passedFoldersIn(text: string): Listing[] {
  return codeLines(text).filter((line) => !OPENS_BY_NAME.test(line) && !IN_PACKAGE.test(line))
    .flatMap((line) => [...line.matchAll(PATH_ARGUMENT)].map(([, path]) => listingOf(path!)))
    .filter(({ folder }) => folder !== ".");
}

function codeLines(text: string): string[] {
  return text.split("\n").filter((line) => line.length <= LINE_LENGTH_MAX && !COMMENT.test(line));
}

function listingOf(pattern: string): Listing {
  const [fixed, ...rest] = pattern.split("*");
  const folder = dirname(rest.length === 0 ? join(fixed!, "name") : join(`${fixed}name`));
  return { folder, suffix: /\.\w+$/.exec(rest.at(-1) ?? "")?.[0] ?? "" };
}

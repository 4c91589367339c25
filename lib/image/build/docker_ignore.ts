import { existsSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { orThrow } from "../../base/mod.ts";
import { invalidImage, quoted } from "../format/mod.ts";

/** A wildcard, a class, an escaped character or any other. */
const TOKEN = /\*\*\/?|\[(?:\\.|[^\]])*\]|\\?./gsu;
const WILDCARDS: { readonly [token: string]: string } = { "**/": "(?:.*/)?", "**": ".*", "*": "[^/]*", "?": "[^/]" };

interface Rule {
  readonly pattern: string;
  /** Matches a path, and all below it. */
  readonly expression: RegExp;
  readonly isException: boolean;
}

/** The rules of a `.dockerignore`. Unlike git's, they all start at the context, and the last match decides. */
export class DockerIgnore {
  readonly #rules: Rule[];

  /** Throws INVALID_ARGUMENT for a malformed pattern. */
  constructor(text: string) {
    const lines = text.trimStart().split("\n").filter((line) => !line.startsWith("#")).map((line) => line.trim());
    this.#rules = lines.filter((line) => line !== "").map(ruleOf);
  }

  /** Reads the rules for a build. Those of the Dockerfile itself come first. */
  static of(context: string, dockerfile: string): DockerIgnore {
    const files = [`${dockerfile}.dockerignore`, join(context, ".dockerignore"), join(context, ".containerignore")];
    const file = files.find(existsSync);
    return new DockerIgnore(file === undefined ? "" : readFileSync(file, "utf8"));
  }

  /** Whether the context lacks a path. */
  ignores(path: string): boolean {
    return this.#rules.findLast(({ expression }) => expression.test(path))?.isException === false;
  }

  /** Whether an exception may bring back a path below an ignored folder. */
  mayKeepBelow(folder: string): boolean {
    return this.#rules.some(({ pattern, isException }) =>
      isException && (pattern.startsWith(`${folder}/`) || /[*?[].*\/|\*\*/.test(pattern))
    );
  }
}

function ruleOf(line: string): Rule {
  const isException = line.startsWith("!");
  const pattern = posix.resolve("/", line.slice(Number(isException)).trim()).slice(1);
  const source = pattern.replace(TOKEN, (token) => {
    const isClass = token.length > 1 && token.startsWith("[");
    return WILDCARDS[token] ?? (isClass ? token : RegExp.escape(token.replace(/^\\/, "")));
  });
  const expression = orThrow(
    () => new RegExp(`^${source}(?:/|$)`, "s"),
    () => invalidImage(`.dockerignore: ${quoted(line)} is not a valid pattern`),
  );
  return { pattern, expression, isException };
}

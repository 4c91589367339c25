import { callKey, type KeyPath, keyPathOf } from "../../schema/mod.ts";

const paths = new WeakMap<object, KeyPath>();

/** Records where the key of a method's calls is, as its schema has it. A bundler may have renamed the parameters. */
export function setKeyPath(method: object, path: KeyPath): void {
  paths.set(method, path);
}

/**
 * Returns the key of a call of `method`, which wraps the user's `fn`. A test calls a method that no schema describes, so
 * the names of the parameters then come from the function's text. Throws INVALID_ARGUMENT like `callKey`.
 */
export function keyOfCall(method: object, fn: object, shardBy: string, args: readonly unknown[]): string {
  if (!paths.has(method)) paths.set(method, keyPathOf(shardBy, parameterNames(String(fn))));
  return callKey(paths.get(method)!, args);
}

/** The names of a function's parameters. A destructured one has an empty name. */
export function parameterNames(text: string): string[] {
  // A decorated method has a computed name.
  const source = text.replace(/^[\w\s*]*\[.*?\](?=\()/s, "method");
  const bare = /^(?:async\s+)?([\w$]+)\s*=>/.exec(source);
  if (bare !== null) return [bare[1]!];
  const names = [""];
  let depth = 0;
  let isName = false;
  for (const [token] of source.matchAll(/(["'`])(?:\\.|(?!\1).)*\1|\/\*.*?\*\/|\/\/[^\n]*|[\p{ID_Continue}$]+|\S/gsu)) {
    if ("([{".includes(token)) isName = ++depth === 1;
    else if (")]}".includes(token)) {
      if (--depth === 0) break;
    } else if (depth === 1 && !token.startsWith("/")) {
      if (token === ",") names.push("");
      else if (isName) names[names.length - 1] = token;
      isName = token === ",";
    }
  }
  return names;
}

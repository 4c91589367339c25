import { type Definitions, type Method, resolve, type Type } from "../types/mod.ts";
import { unionPlan } from "../unions/mod.ts";
import { fieldsParam, wholeType } from "./object_and_rest_parameters.ts";
import { innerType, namesWithin } from "./assign_at_path.ts";

/** A name for a `name=value` argument on the command line, with its possible values if they are literals. */
export interface AssignableName {
  name: string;
  values: string[];
}

/** The names that may follow `path` in an assignment: of fields, parameters, or parts of them. For tab completion. */
export function assignableNames(method: Method, path: readonly string[], definitions: Definitions): AssignableName[] {
  const fields = method.params[fieldsParam(method, definitions)];
  const byName = (name: string): Type | undefined => {
    const param = method.params.find((candidate) => candidate.name === name && !candidate.stream);
    return param === undefined ? undefined : wholeType(param);
  };
  const [first, ...rest] = path;
  let type = fields?.type;
  if (fields === undefined) {
    if (first === undefined) {
      const names = method.params.filter((param) => !param.stream).map(({ name }) => name);
      return names.map((name) => ({ name, values: valuesOf(byName(name), definitions) }));
    }
    type = byName(first);
  }
  for (const name of fields === undefined ? rest : path) {
    type = type === undefined ? undefined : innerType(type, name, undefined, definitions);
  }
  if (type === undefined) return [];
  const names = namesWithin(type, definitions) ?? [];
  return names.map((name) => ({ name, values: valuesOf(innerType(type, name, undefined, definitions), definitions) }));
}

/** A part of a path below a declared name: the index of a list, or the key of a record. */
const PART = /[\w$-]+(?=\.|:?=)/y;

/**
 * Splits a word into its leading path of declared names and the rest: `=3` for `size.max=3`, and "" for `size.`.
 * Declared names may contain spaces or dots, so the longest match wins.
 */
export function readNames(word: string, method: Method, definitions: Definitions): { path: string[]; rest: string } {
  const path: string[] = [];
  for (let at = 0;;) {
    PART.lastIndex = at;
    const declared = assignableNames(method, path, definitions).map(({ name }) => name)
      .filter((name) => word.startsWith(name, at) && /^(?:\.|:?=)/.test(word.slice(at + name.length)))
      .sort((a, b) => b.length - a.length)[0];
    const name = declared ?? (path.length === 0 ? undefined : PART.exec(word)?.[0]);
    if (name === undefined) return { path, rest: word.slice(at) };
    path.push(name);
    at += name.length;
    if (word[at] !== ".") return { path, rest: word.slice(at) };
    at++;
  }
}

/** The literals of a type, as text. */
function valuesOf(type: Type | undefined, definitions: Definitions): string[] {
  if (type === undefined || resolve(type, definitions).kind === "unknown") return [];
  const { strings, numbers, bigints, booleans } = unionPlan(type, definitions);
  return [...strings, ...numbers.map(String), ...bigints, ...booleans.map(String)];
}

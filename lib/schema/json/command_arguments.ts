import { readFileSync, statSync } from "node:fs";
import { abridged, CellError, didYouMean, MIB, withReason } from "../../base/mod.ts";
import { type Definitions, type Method, type Param, resolve, type Type } from "../types/mod.ts";
import { unionPlan } from "../unions/mod.ts";
import { fromJson } from "./from_json.ts";
import { parseJson } from "./parse_json.ts";
import { readNames } from "./argument_name_completion.ts";
import { fieldsParam, wholeType } from "./object_and_rest_parameters.ts";
import { assignAtPath, innerType, isList, type Leaf, namesWithin } from "./assign_at_path.ts";
import { jsonOfText, jsonOfWord } from "./unquoted_text.ts";

/** The maximum size of a file that an argument names. It matches the limit for RPC messages. */
const FILE_BYTES_MAX = 64 * MIB;
/** `name=text` and `name:=json`, where the name may be a path: `address.city=Oslo`, `lines.0.count:=2`. */
const ASSIGNMENT = /^([\w$][\w$-]*(?:\.[\w$-]+)*)(:?=)([\s\S]*)$/;
/** The command-line argument that stands for stdin. */
const STDIN = "-";

/** A method's arguments, parsed from a command line. */
export interface CommandArguments {
  /** The arguments by position. A stream argument is an array of its items, or undefined if they come from stdin. */
  args: unknown[];
  /** How the JSON lines of stdin are used: not at all, as the arguments of one call each, or as the stream's items. */
  stdin: "unused" | "calls" | "stream";
}

/**
 * Parses a method's arguments from command-line words. Each word is a positional JSON value or an assignment by name.
 * If the method's only parameter is an object, the words set its fields; otherwise they set the parameters. Throws
 * INVALID_ARGUMENT.
 */
export function readArguments(
  words: readonly string[],
  methodName: string,
  method: Method,
  definitions: Definitions,
): CommandArguments {
  const reader = new ArgumentReader(words, methodName, method, definitions);
  return reader.read();
}

class ArgumentReader {
  /** The JSON value of each argument parsed so far, by parameter position. */
  readonly #json: unknown[] = [];
  readonly #usesStdin: boolean;
  readonly #streamAt: number;
  /** The index of the method's only parameter if that is an object, or else -1. */
  readonly #fieldsAt: number;

  constructor(
    private readonly words: readonly string[],
    private readonly methodName: string,
    private readonly method: Method,
    private readonly definitions: Definitions,
  ) {
    this.#usesStdin = words.includes(STDIN);
    this.#streamAt = method.params.findIndex((param) => param.stream);
    this.#fieldsAt = fieldsParam(method, definitions);
  }

  read(): CommandArguments {
    if (this.#usesStdin && this.#streamAt === -1) return this.#calls();
    for (const word of this.words) {
      if (word === STDIN) continue;
      const assignment = this.#assignment(word);
      if (assignment === undefined) this.#position(word);
      else this.#assign(assignment.path, assignment.operator === ":=", assignment.text);
    }
    if (this.#streamAt !== -1 && !this.#usesStdin && this.#json[this.#streamAt] === undefined) {
      throw this.#invalid(
        `takes a stream: pipe one JSON value per line into it and write "-", or write ` +
          `${this.method.params[this.#streamAt]?.name}:='[...]'`,
      );
    }
    return { args: this.#values(), stdin: this.#usesStdin ? "stream" : "unused" };
  }

  /**
   * Parses a word as an assignment, or returns undefined. An unknown name counts too if it looks like a name, and is
   * then refused.
   */
  #assignment(word: string): { path: string[]; operator: string; text: string } | undefined {
    const { path, rest } = readNames(word, this.method, this.definitions);
    const [, operator = "", text = ""] = /^(:?=)([^]*)$/.exec(rest) ?? [];
    if (path.length > 0 && operator !== "") return { path, operator, text };
    const [, names, itsOperator = "", itsText = ""] = ASSIGNMENT.exec(word) ?? [];
    if (names === undefined) return undefined;
    const itsPath = names.split(".");
    // A word such as `404=gone` is plain text, not an assignment, unless the parameter has numeric keys, as
    // `Record<number, string>` does.
    const fields = this.method.params[this.#fieldsAt];
    if (/^\d/.test(names) && (fields === undefined || !this.#isField(fields, itsPath[0]!))) return undefined;
    return { path: itsPath, operator: itsOperator, text: itsText };
  }

  #calls(): CommandArguments {
    if (this.words.length > 1) {
      throw this.#invalid('takes all arguments from stdin when "-" is given, found further arguments beside it');
    }
    return { args: [], stdin: "calls" };
  }

  /** Assigns a positional word to the next unset parameter, or to the next unset field of the only parameter. */
  #position(word: string): void {
    const field = this.#nextField(word);
    if (field !== undefined) {
      const leaf: Leaf = (type) => this.#wordValue(word, type);
      const { type } = this.method.params[this.#fieldsAt]!;
      this.#json[this.#fieldsAt] = assignAtPath(this.#json[this.#fieldsAt], type, [field], leaf, this.definitions);
      return;
    }
    const { params } = this.method;
    const isFree = (param: Param, index: number): boolean =>
      param.rest === true || (this.#json[index] === undefined && !(param.stream && this.#usesStdin));
    const index = params.findIndex(isFree);
    const param = params[index];
    if (param === undefined) {
      throw this.#invalid(`takes ${countText(params.length)}, found one more: ${word}${this.#textHint(word)}`);
    }
    const type = wholeType(param);
    if (param.rest) {
      const items = (this.#json[index] ?? []) as unknown[];
      this.#json[index] = [...items, this.#wordValue(word, param.type)];
    } else this.#json[index] = this.#wordValue(word, type);
  }

  /** Returns the next unset field, required fields first. Undefined if the word is the whole object. */
  #nextField(word: string): string | undefined {
    const fields = this.method.params[this.#fieldsAt];
    const type = fields && resolve(fields.type, this.definitions);
    if (type?.kind !== "object" || /^\s*\{/.test(word)) return undefined;
    const given = this.#json[this.#fieldsAt] ?? {};
    const open = Object.entries(type.properties).filter(([name]) => !Object.hasOwn(given, name));
    return (open.find(([, { optional }]) => !optional) ?? open[0])?.[0];
  }

  #textHint(word: string): string {
    return /\s/.test(word) ? "" : ". Quote text that has blanks in it";
  }

  #assign(path: string[], isJson: boolean, text: string): void {
    const shown = path.join(".");
    const leaf: Leaf = (type, existing) => {
      const value = isJson ? parseJson(text, shown) : this.#textValue(text, type);
      return existing === undefined ? value : appended(existing, value, type, shown, this.definitions);
    };
    const [name = "", ...rest] = path;
    const fields = this.method.params[this.#fieldsAt];
    if (fields !== undefined && this.#isField(fields, name)) {
      this.#json[this.#fieldsAt] = assignAtPath(this.#json[this.#fieldsAt], fields.type, path, leaf, this.definitions);
      return;
    }
    const index = this.method.params.findIndex((param) => param.name === name);
    const param = this.method.params[index];
    if (param === undefined) throw this.#unknownName(name, fields);
    this.#json[index] = assignAtPath(this.#json[index], wholeType(param), rest, leaf, this.definitions, name);
  }

  #isField(param: Param, name: string): boolean {
    return innerType(param.type, name, undefined, this.definitions) !== undefined;
  }

  #textValue(text: string, type: Type): unknown {
    return this.#isFile(text, type) ? readFile(text.slice(1)) : jsonOfText(text, type, this.definitions);
  }

  #wordValue(word: string, type: Type): unknown {
    return this.#isFile(word, type) ? readFile(word.slice(1)) : jsonOfWord(word, type, this.definitions);
  }

  /**
   * Whether an argument is `@path`, which supplies a file's content for a binary value. It cannot be confused with
   * base64, which never begins with "@".
   */
  #isFile(text: string, type: Type): boolean {
    if (!text.startsWith("@") || resolve(type, this.definitions).kind === "unknown") return false;
    const plan = unionPlan(type, this.definitions);
    return plan.bytes !== undefined && plan.string === undefined;
  }

  #values(): unknown[] {
    const { params } = this.method;
    const values: unknown[] = [];
    params.forEach((param, index) => {
      const path = `args[${index}]`;
      let json = this.#json[index];
      // Pass an empty object if no fields were given, so that the codec's error names the missing ones.
      if (json === undefined && index === this.#fieldsAt && !param.optional) json = {};
      const value = json === undefined ? undefined : fromJson(json, wholeType(param), this.definitions, path);
      if (param.rest) values.push(...((value ?? []) as unknown[]));
      else values.push(value);
    });
    while (values.length > 0 && values.at(-1) === undefined && !params[values.length - 1]?.stream) values.pop();
    return values;
  }

  #unknownName(name: string, fields: Param | undefined): CellError {
    const within = fields === undefined ? [] : (namesWithin(fields.type, this.definitions) ?? []);
    const names = [
      ...new Set([...within, ...(within.length === 0 ? this.method.params.map((param) => param.name) : [])]),
    ];
    if (names.length === 0) return this.#invalid(`takes no arguments, found "${name}"`);
    const near = didYouMean(name, names);
    const error = this.#invalid(`has no "${name}".${near || ` It takes ${abridged(names, 10).join(", ")}.`}`);
    return near === "" ? error : withReason(error, { kind: "misspelt" });
  }

  #invalid(what: string): CellError {
    return new CellError("INVALID_ARGUMENT", `${this.methodName} ${what}`);
  }
}

/** A name that is given again adds to a list; anything else cannot be given twice. */
function appended(existing: unknown, value: unknown, type: Type, shown: string, definitions: Definitions): unknown {
  if (isList(type, definitions) && Array.isArray(existing) && Array.isArray(value)) return [...existing, ...value];
  throw new CellError("INVALID_ARGUMENT", `${shown} is given twice`);
}

function readFile(path: string): Uint8Array {
  try {
    const { size } = statSync(path);
    if (size > FILE_BYTES_MAX) {
      throw new CellError("INVALID_ARGUMENT", `${path}: expected at most ${FILE_BYTES_MAX} bytes, found ${size}`);
    }
    return new Uint8Array(readFileSync(path));
  } catch (error) {
    if (error instanceof CellError) throw error;
    throw new CellError("INVALID_ARGUMENT", `reading the file of an argument failed: ${(error as Error).message}`);
  }
}

function countText(count: number): string {
  return count === 0 ? "no arguments" : count === 1 ? "one argument" : `${count} arguments`;
}

import { didYouMean, MIB } from "../../base/mod.ts";
import type { MacroAnswer } from "../../schema/mod.ts";
import { quoted } from "./added_properties.ts";
import { type Tag, tagError } from "./find_tags.ts";
import { markedText } from "./generated_code_marker.ts";
import { pathObjection } from "./check_output_paths.ts";

/** The maximum number of files in a macro's answer. */
export const FILES_MAX = 64;
/** The maximum size of a file in a macro's answer, in UTF-8 bytes. */
export const FILE_BYTES_MAX = 1 * MIB;
/** The maximum number of properties in a macro's answer. */
export const PROPERTIES_MAX = 1024;

const FIELDS = ["properties", "files"];

/**
 * Validates and normalizes a macro's answer: both fields are present, paths are sorted and have no "./", and code is
 * marked as generated. Throws INVALID_ARGUMENT.
 */
export function checkedAnswer(tag: Pick<Tag, "place" | "macro">, answer: unknown): Required<MacroAnswer> {
  const refuse = (what: string) => tagError(tag, `${tag.macro} answered ${what}`);
  if (!isObject(answer)) throw refuse(`with ${kindOf(answer)}, expected { properties, files }`);
  const other = Object.keys(answer).find((field) => !FIELDS.includes(field));
  if (other !== undefined) {
    throw refuse(`with the field ${quoted(other)}, expected properties or files.${didYouMean(other, FIELDS)}`);
  }
  const textsOf = (field: string, countMax: number): { [name: string]: string } => {
    const texts = answer[field] ?? {};
    if (!isObject(texts)) throw refuse(`with ${kindOf(texts)} as ${field}, expected an object of texts`);
    if (!isTexts(texts)) {
      const [name, value] = Object.entries(texts).find(([, value]) => typeof value !== "string")!;
      throw refuse(`with ${kindOf(value)} as ${field}[${quoted(name)}], expected a text`);
    }
    const count = Object.keys(texts).length;
    if (count > countMax) throw refuse(`with ${count} ${field}; the limit is ${countMax}`);
    return texts;
  };
  const properties = textsOf("properties", PROPERTIES_MAX);
  const files = new Map<string, string>();
  for (const [given, text] of Object.entries(textsOf("files", FILES_MAX))) {
    const path = given.replace(/^(?:\.\/)+/, "");
    const objection = files.has(path) ? "is in the answer twice" : pathObjection(path);
    if (objection !== undefined) {
      throw refuse(`with the path ${quoted(given)}, which ${objection}. Nothing was written`);
    }
    const bytes = Buffer.byteLength(text);
    if (bytes > FILE_BYTES_MAX) {
      throw refuse(`with ${bytes} bytes for ${path}; the limit is ${FILE_BYTES_MAX / MIB} MiB`);
    }
    files.set(path, markedText(path, text.toWellFormed()));
  }
  return { properties, files: Object.fromEntries([...files].sort(([a], [b]) => a < b ? -1 : 1)) };
}

/** Whether a value is a plain object. */
export function isObject(value: unknown): value is { [name: string]: unknown } {
  return typeof value === "object" && value !== null && [Object.prototype, null].includes(Object.getPrototypeOf(value));
}

/** Whether a value is a plain object of strings. */
export function isTexts(value: unknown): value is { [name: string]: string } {
  return isObject(value) && Object.values(value).every((text) => typeof text === "string");
}

function kindOf(value: unknown): string {
  if (value === undefined || value === null) return "nothing";
  return Array.isArray(value) ? "an array" : typeof value === "object" ? "an object" : `a ${typeof value}`;
}

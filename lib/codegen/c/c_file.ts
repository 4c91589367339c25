import { jsonText } from "../../base/mod.ts";
import { type Lines, type Model, refuse } from "../model/mod.ts";
import { guarded } from "./c_syntax.ts";

const PREFIX = /^[a-z][a-z0-9]*(?:_[a-z0-9]+)*$/;

/** Returns the prefix of a client's C names. Throws INVALID_ARGUMENT for a `--package` that cannot be one. */
export function cPrefix(model: Model, packageName: string | undefined): string {
  if (packageName === undefined) return model.name.replace(/-+/g, "_");
  if (PREFIX.test(packageName) && packageName !== "cell") return packageName;
  const expected = 'words in lower case such as my_service, other than "cell"';
  refuse(`the prefix of C names: expected ${expected}, found ${jsonText(packageName)}`);
}

/** Wraps a line that only a C++ compiler may see. */
function inCpp(line: string): Lines {
  return ["#ifdef __cplusplus", line, "#endif"];
}

/** The declarations of a client, and its implementation behind the macro `PREFIX_IMPLEMENTATION`. */
export function singleHeader(macro: string, declarations: Lines, implementation: Lines): Lines {
  return [
    guarded(`${macro}_CLIENT_H`, [inCpp('extern "C" {'), declarations, "", inCpp("}")]),
    "",
    `#if defined(${macro}_IMPLEMENTATION) && !defined(${macro}_CLIENT_C)`,
    `#define ${macro}_CLIENT_C`,
    "",
    implementation,
    "",
    "#endif",
    "",
  ];
}

/** Includes `code` once, and stops the compiler if another client has brought other code under the same macro. */
export function versioned(macro: string, source: string, code: string, advice: string): Lines {
  const version = `0x${Bun.hash.crc32(source).toString(16)}`;
  const error = `#error "these clients are from different versions of cell: ${advice}"`;
  return [
    `#ifndef ${macro}`,
    `#define ${macro} ${version}`,
    "",
    code,
    "",
    `#elif ${macro} != ${version}`,
    error,
    "#endif",
  ];
}

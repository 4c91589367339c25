import { CellError, jsonText } from "../../base/mod.ts";
import type { Lines, Model } from "../model/mod.ts";

const PREFIX = /^[a-z][a-z0-9]*(?:_[a-z0-9]+)*$/;

/** Returns the prefix of a client's C names. Throws INVALID_ARGUMENT for a `--package` that cannot be one. */
export function cPrefix(model: Model, packageName: string | undefined): string {
  if (packageName === undefined) return model.name.replace(/-+/g, "_");
  if (PREFIX.test(packageName) && packageName !== "cell") return packageName;
  const expected = 'words in lower case such as my_service, other than "cell"';
  throw new CellError(
    "INVALID_ARGUMENT",
    `the prefix of C names: expected ${expected}, found ${jsonText(packageName)}`,
  );
}

/** Wraps a line that only a C++ compiler may see. */
export function inCpp(line: string): Lines {
  return ["#ifdef __cplusplus", line, "#endif"];
}

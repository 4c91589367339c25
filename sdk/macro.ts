import type { Macro } from "cell";
import { CellError } from "../lib/base/mod.ts";

/** Marks an exported function as a macro; returns the function. The schema reader knows a macro by this function's result type. */
export function macro(fn: Macro): Macro {
  if (typeof fn === "function") return fn;
  throw new CellError(
    "INVALID_ARGUMENT",
    "macro() takes one function: macro(({ name, type }) => ({ files: { ... } }))",
  );
}

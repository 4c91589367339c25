import { CONTROLS } from "../../base/mod.ts";
import { type Annotations, documentation, type Type } from "../../schema/mod.ts";
import type { Doc } from "./intermediate_model.ts";

const LINE_END = /\r\n|[\n\r\u0085\u2028\u2029]/;
/** Matches control characters and the byte order mark, which Go rejects inside a file. */
const UNPRINTABLE = new RegExp(`[${CONTROLS}\\ufeff]`, "gu");

/** Builds a doc comment from a description and the constraints of its type. */
export function docOf({ deprecated, ...about }: Annotations & { doc?: string }, type?: Type): Doc {
  const lines = documentation(about, type).flatMap(printableLines);
  return deprecated === undefined ? { lines } : { lines, deprecated: printableLines(deprecated).join(" ") };
}

function printableLines(text: string): string[] {
  return text.toWellFormed().split(LINE_END).map((line) =>
    line.replaceAll("\t", "  ").replace(UNPRINTABLE, "").trimEnd()
  );
}

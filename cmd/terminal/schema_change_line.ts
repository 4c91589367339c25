import type { Change } from "../../lib/schema/mod.ts";
import type { Style } from "./color.ts";

/** Formats a difference between two schemas as one line. */
export function schemaChangeLine({ path, compatible, message }: Change, style: Style): string {
  const label = compatible ? style.green("compatible") : style.red("breaking  ");
  return `${label}  ${style.bold(path)}: ${message}`;
}

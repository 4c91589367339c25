/** Source text, or parts of it that each begin a line. `false` and `undefined` are left out, for `condition && "line"`. */
export type Lines = string | false | undefined | readonly Lines[];

/** The parts as one text, without a line end at the end. */
export function lines(...parts: Lines[]): string {
  return flattened(parts).join("\n");
}

/** The lines of the parts, each behind `indent`; empty lines stay empty. */
export function indented(indent: string, ...parts: Lines[]): string[] {
  return flattened(parts).flatMap((part) => part.split("\n")).map((line) => line === "" ? "" : indent + line);
}

function flattened(parts: Lines): string[] {
  if (typeof parts === "string") return [parts];
  return parts === false || parts === undefined ? [] : parts.flatMap(flattened);
}

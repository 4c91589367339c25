/** Source text, or a nested list of lines. `false` and `undefined` are skipped, which allows `condition && "line"`. */
export type Lines = string | false | undefined | readonly Lines[];

/** Joins the parts into lines, without a trailing newline. */
export function lines(...parts: Lines[]): string {
  return flattened(parts).join("\n");
}

/** Returns the lines of the parts, each prefixed with `indent`. Empty lines stay empty. */
export function indented(indent: string, ...parts: Lines[]): string[] {
  return flattened(parts).flatMap((part) => part.split("\n")).map((line) => line === "" ? "" : indent + line);
}

function flattened(parts: Lines): string[] {
  if (typeof parts === "string") return [parts];
  return parts === false || parts === undefined ? [] : parts.flatMap(flattened);
}

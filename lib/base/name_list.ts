/** The maximum number of names in a list. `--json` has them all. */
const LISTED_MAX = 6;
const NUMBER_WORDS = ["three", "four", "five", "six", "seven", "eight", "nine"];

/** Names for a sentence: `ann`, `ann and bob`, `ann, bob, cid, dee, eve and 12 more`. */
export function nameList(names: readonly string[]): string {
  const shown = shortened(names);
  return shown.length < 2 ? shown.join("") : `${shown.slice(0, -1).join(", ")} and ${shown.at(-1)}`;
}

/** Names for a cell of a table: `ann, bob`, or `-` for none. */
export function nameCell(names: readonly string[]): string {
  return shortened(names).join(", ") || "-";
}

/** Describes some of `total` nodes in a message: `all three`, `both`, or their names. */
export function nodesText(names: readonly string[], total: number): string {
  if (names.length < total || total < 2) return nameList(names);
  return total === 2 ? "both" : `all ${NUMBER_WORDS[total - 3] ?? total}`;
}

function shortened(names: readonly string[]): readonly string[] {
  if (names.length <= LISTED_MAX) return names;
  return [...names.slice(0, LISTED_MAX - 1), `${names.length - LISTED_MAX + 1} more`];
}

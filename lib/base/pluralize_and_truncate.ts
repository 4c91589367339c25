/** A count with its noun: "1 node", "2 nodes". */
export function counted(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`;
}

/** Truncates a text to `lengthMax` code units, and appends "..." if it was longer. */
export function shortened(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${text.slice(0, lengthMax)}...` : text;
}

/** The first `countMax` items of a list for a message, and "and 3 more" in the place of the others. */
export function abridged(items: readonly string[], countMax: number): string[] {
  return items.length > countMax ? [...items.slice(0, countMax), `and ${items.length - countMax} more`] : [...items];
}

/** The number of names that `abbreviatedList` shows. */
const NAMED_MAX = 3;

/** Formats names as "a, b, c and 4 more". */
export function abbreviatedList(names: readonly string[]): string {
  const more = names.length - NAMED_MAX;
  return names.slice(0, NAMED_MAX).join(", ") + (more > 0 ? ` and ${more} more` : "");
}

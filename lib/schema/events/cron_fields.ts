/** A field of a cron expression. It has `size` values, from `first` on. */
interface Field {
  readonly name: string;
  readonly first: number;
  readonly size: number;
  /** The names of the values, in order. Their first three letters are names too. */
  readonly words?: readonly string[];
}

/** The fields of a cron expression, in order. */
export const FIELDS: readonly Field[] = [
  { name: "minute", first: 0, size: 60 },
  { name: "hour", first: 0, size: 24 },
  { name: "day", first: 1, size: 31 },
  {
    name: "month",
    first: 1,
    size: 12,
    words: "january february march april may june july august september october november december".split(" "),
  },
  { name: "weekday", first: 0, size: 7, words: "sunday monday tuesday wednesday thursday friday saturday".split(" ") },
];
const RANGE = /^(\w+)-(\w+)(?:\/0*([1-9]\d*))?$/;

/**
 * Replaces each range that wraps around, such as `SAT-SUN` or `22-2`, with a list of its values, because Bun refuses
 * such a range. Everything else stays as it is, even if it is invalid.
 */
export function withoutWrapping(cron: string): string {
  return cron.trim().split(/\s+/).map((text, index) => {
    const field = FIELDS[index];
    return field === undefined ? text : text.split(",").map((item) => wrappedValues(item, field) ?? item).join(",");
  }).join(" ");
}

/** Lists the values of a range that wraps around. Undefined for any other item. */
function wrappedValues(item: string, field: Field): string | undefined {
  const [, start = "", end = "", step = 1] = RANGE.exec(item.toLowerCase()) ?? [];
  const from = valueOf(start, field);
  const to = valueOf(end, field);
  if (from === undefined || to === undefined || from <= to) return undefined;
  const values: number[] = [];
  for (let value = from; value <= to + field.size; value += Number(step)) {
    values.push(field.first + (value - field.first) % field.size);
  }
  return values.join(",");
}

function valueOf(text: string, { name, first, size, words = [] }: Field): number | undefined {
  const value = /^\d+$/.test(text)
    ? Number(text)
    : first + words.findIndex((word) => text === word || text === word.slice(0, 3));
  // Sunday is also 7.
  const last = name === "weekday" ? size : first + size - 1;
  return value >= first && value <= last ? value : undefined;
}

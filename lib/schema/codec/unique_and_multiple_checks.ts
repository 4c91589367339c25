/**
 * The index of the first item that is equal to an earlier one; -1 if all differ. Objects are equal if their properties
 * are, in any order. The items must be values that can be sent: those have an end.
 */
export function repeatedIndex(items: readonly unknown[]): number {
  const primitives = new Set<unknown>();
  const texts = new Set<string>();
  return items.findIndex((item) => {
    const [seen, key] = typeof item === "object" && item !== null
      ? [texts, identity(item)]
      : [primitives, item ?? null];
    if ((seen as Set<unknown>).has(key)) return true;
    (seen as Set<unknown>).add(key);
    return false;
  });
}

/** The same text for two values exactly if they are equal. */
function identity(value: unknown): string {
  switch (typeof value) {
    case "string":
      return JSON.stringify(value);
    case "bigint":
      return `${value}n`;
    case "object":
      return value === null ? "null" : objectIdentity(value);
    case "undefined":
      return "null";
    default:
      return String(value);
  }
}

function objectIdentity(value: object): string {
  if (value instanceof Date) return `date ${value.getTime()}`;
  if (value instanceof Uint8Array) return `bytes ${value.join()}`;
  if (Array.isArray(value)) return `[${value.map(identity).join()}]`;
  if (value instanceof Set) return `set [${[...value].map(identity).sort().join()}]`;
  const entries = value instanceof Map ? [...value] : Object.entries(value).filter(([, entry]) => entry !== undefined);
  const texts = entries.map(([key, entry]) => `${identity(key)}:${identity(entry)}`).sort();
  return `${value instanceof Map ? "map " : ""}{${texts.join()}}`;
}

/** Whether a number is a multiple of a positive one. Fractions are compared by that many digits. */
export function isMultiple(value: number, step: number, digits: number): boolean {
  if (Number.isInteger(step)) return value % step === 0;
  const near = Math.round(value / step) * step;
  return Number.isFinite(near) && near.toPrecision(digits) === value.toPrecision(digits);
}

/**
 * Returns the index of the first duplicate item, or -1. Objects are equal if their properties are, in any order. The
 * items must be serializable, and so have no cycles.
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

/** Returns a key that is the same for two values exactly if they are equal. */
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

/** Whether `value` is a multiple of the positive `step`. Fractions are compared to `digits` significant digits. */
export function isMultiple(value: number, step: number, digits: number): boolean {
  if (Number.isInteger(step)) return value % step === 0;
  const near = Math.round(value / step) * step;
  return Number.isFinite(near) && near.toPrecision(digits) === value.toPrecision(digits);
}

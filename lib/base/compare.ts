/** Orders texts by their UTF-16 code units: the same on every machine, whatever its locale. */
export function compareText(one: string, other: string): number {
  return one < other ? -1 : Number(one > other);
}

/** Compares bytes lexicographically; 0 if they are equal. It is not constant-time, so do not use it for secrets. */
export function compareBytes(one: Uint8Array, other: Uint8Array): number {
  const length = Math.min(one.length, other.length);
  for (let index = 0; index < length; index++) if (one[index] !== other[index]) return one[index]! - other[index]!;
  return one.length - other.length;
}

/** Orders texts by their UTF-16 code units: the same on every machine, whatever its locale. */
export function compareText(one: string, other: string): number {
  return one < other ? -1 : Number(one > other);
}

/** Orders bytes as a dictionary does; 0 if they are equal. It takes no constant time, so it is not for secrets. */
export function compareBytes(one: Uint8Array, other: Uint8Array): number {
  const length = Math.min(one.length, other.length);
  for (let index = 0; index < length; index++) if (one[index] !== other[index]) return one[index]! - other[index]!;
  return one.length - other.length;
}

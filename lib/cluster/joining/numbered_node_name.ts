/** The maximum length of a node name in node.toml. */
const NAME_LENGTH_MAX = 63;

/** The name of the second, third or further node whose own name is taken: `raspberrypi-2`. */
export function numbered(name: string, number: number): string {
  const suffix = `-${number}`;
  return name.slice(0, NAME_LENGTH_MAX - suffix.length) + suffix;
}

/** Reports whether `known` is `name` with a number appended by `numbered`. */
export function isNumbered(known: string, name: string): boolean {
  const [, digits = "1"] = /-([1-9]\d{0,8})$/.exec(known) ?? [];
  return Number(digits) > 1 && known === numbered(name, Number(digits));
}

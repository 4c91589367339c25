/**
 * Returns the text of a node.toml with `key` set. The new line replaces a commented-out line for the key, or else comes
 * first in `table`. All other text is preserved. If the table has no header, the text is returned unchanged.
 */
export function withSetting(
  text: string,
  table: string,
  key: string,
  value: string | boolean | readonly string[],
): string {
  const lines = text.split("\n");
  const header = lines.findIndex((line) => /^\s*\[\s*(\w+)\s*\]\s*(?:#.*)?$/.exec(line)?.[1] === table);
  if (header === -1) return text;
  const next = lines.findIndex((line, index) => index > header && /^\s*\[/.test(line));
  const end = next === -1 ? lines.length : next;
  const commented = new RegExp(`^\\s*#\\s*${key}\\s*=`);
  const at = lines.findIndex((line, index) => index > header && index < end && commented.test(line));
  lines.splice(at === -1 ? header + 1 : at, at === -1 ? 0 : 1, `${key} = ${JSON.stringify(value)}`);
  return lines.join("\n");
}

/** Parses a boolean setting such as "yes", "0" or "OFF". Returns undefined for other text. */
export function parseBoolean(word: string): boolean | undefined {
  return /^(?:true|1|yes|on)$/i.test(word) ? true : /^(?:false|0|no|off)$/i.test(word) ? false : undefined;
}

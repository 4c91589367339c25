import { KIB } from "./unit_constants.ts";

/** The bytes of `512MB`, `1.5 GiB` or `512m`; undefined for anything else. All units are powers of 1024. */
export function parseSizeBytes(text: string): number | undefined {
  const [, digits, unit = ""] = /^(\d+(?:[.,]\d+)?)\s*([kmgt])i?b?$/.exec(text.trim().toLowerCase()) ?? [];
  return digits === undefined ? undefined : Math.round(Number(digits.replace(",", ".")) * KIB ** " kmgt".indexOf(unit));
}

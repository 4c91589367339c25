import { KIB, MIB } from "./unit_constants.ts";

/** Parses `512MB`, `1.5 GiB` or `512m` into bytes; undefined for other text. All units are powers of 1024. */
export function parseSizeBytes(text: string): number | undefined {
  const [, digits, unit = ""] = /^(\d+(?:[.,]\d+)?)\s*([kmgt])i?b?$/.exec(text.trim().toLowerCase()) ?? [];
  return digits === undefined ? undefined : Math.round(Number(digits.replace(",", ".")) * KIB ** " kmgt".indexOf(unit));
}

/** Formats a size: `45 KiB`, `3.2 MiB`. */
export function formatSize(bytes: number): string {
  return bytes < MIB ? `${Math.ceil(bytes / KIB)} KiB` : `${(bytes / MIB).toFixed(1)} MiB`;
}

import { orElse } from "../../../lib/base/mod.ts";
import type { Item, Value } from "../../../lib/store/client/mod.ts";
import { onOneLine } from "../../terminal/escape_controls.ts";

/** Converts an item to JSON, with the field `value` for text or `base64` for bytes. */
export function itemJson({ value, ...item }: Item): object {
  const { key, ...rest } = item;
  return typeof value === "string" ? { key, value, ...rest } : { key, base64: value.toBase64(), ...rest };
}

/** Formats a value for display on one line. */
export function valueText(value: Value): string {
  return onOneLine(typeof value === "string" ? value : new TextDecoder().decode(value));
}

/**
 * Converts valid UTF-8 to text, so that listings can show it, and leaves other bytes as they are. Both forms read back
 * unchanged.
 */
export function valueOf(bytes: Uint8Array): Value {
  return orElse(() => new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes), bytes);
}

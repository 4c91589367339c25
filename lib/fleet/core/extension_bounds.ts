import type { ExtensionRecord } from "./record_types.ts";

const EXTENSION_TYPE_PATTERN = /^[a-z][a-z0-9-]{0,31}$/;
const EXTENSION_KEY_PATTERN = /^[ -~]{0,128}$/;
/** The maximum size of an extension's payload. With the longest type and key, the record fits into a broadcast. */
export const EXTENSION_PAYLOAD_BYTES_MAX = 512;

/** Whether all fields of an extension are within their bounds. Nothing else about it is checked, whatever its type. */
export function isWithinBounds({ type, version, key, payload }: ExtensionRecord): boolean {
  return EXTENSION_TYPE_PATTERN.test(type) && version === (version & 0xff) && EXTENSION_KEY_PATTERN.test(key) &&
    payload.length <= EXTENSION_PAYLOAD_BYTES_MAX;
}

import type { WrittenSettings } from "../../host/toml/mod.ts";
import { ALLOWED_RANGES_MAX, HTTP_KEYS, httpSettings } from "./http_keys.ts";

/** The rows that gateways learn from the cluster's claims instead, because two services may ask for the same host. */
const CLAIMED_KEYS = [HTTP_KEYS.hosts, HTTP_KEYS.redirectFrom];

/**
 * Returns the settings of a site whose releases have these settings. The last one decides. But a guard holds while any
 * release has it, because a visitor may still reach that release.
 */
export function settingsForGateways(releases: readonly WrittenSettings[]): WrittenSettings {
  const paths = Object.values(HTTP_KEYS).filter((row) => !CLAIMED_KEYS.some(({ path }) => path === row.path))
    .map(({ path }) => path);
  const parsed = releases.map(httpSettings);
  const password = parsed.findLast((one) => one.password !== undefined)?.password;
  // Each worker applies its own list. With only the newest here, a release that never starts would lock everybody out.
  const lists = parsed.flatMap(({ allowFrom }) => allowFrom === undefined ? [] : [allowFrom]);
  return {
    ...Object.fromEntries(Object.entries(releases.at(-1) ?? {}).filter(([path]) => paths.includes(path))),
    ...password !== undefined && { [HTTP_KEYS.password.path]: password },
    ...lists.length > 0 && { [HTTP_KEYS.allowFrom.path]: [...new Set(lists.flat())].slice(-ALLOWED_RANGES_MAX) },
  };
}

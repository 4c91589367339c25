import type { WrittenSettings } from "../../host/toml/mod.ts";
import { HTTP_KEYS } from "./http_keys.ts";

/** The rows that keep visitors out. */
const GUARD_KEYS = [HTTP_KEYS.password, HTTP_KEYS.allowFrom];

/** The rows that gateways learn from the cluster's claims instead, because two services may ask for the same host. */
const CLAIMED_KEYS = [HTTP_KEYS.hosts, HTTP_KEYS.redirectFrom];

/**
 * Returns the settings of a site whose releases, the oldest first, have these settings. The newest decides. But a
 * guard holds while any release has it, because a visitor may still reach that release.
 */
export function settingsForGateways(releases: readonly WrittenSettings[]): WrittenSettings {
  const rows = Object.values(HTTP_KEYS).filter((row) => !CLAIMED_KEYS.some(({ path }) => path === row.path));
  return Object.fromEntries(rows.flatMap(({ path }) => {
    const isGuard = GUARD_KEYS.some((guard) => guard.path === path);
    const source = (isGuard ? releases : releases.slice(-1)).findLast((settings) => path in settings);
    return source === undefined ? [] : [[path, source[path]]];
  }));
}

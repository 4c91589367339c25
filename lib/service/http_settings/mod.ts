/**
 * The settings of a site: `[cell.http]` as one value.
 *
 * **A key is a row of `http_keys.ts`, and the code that uses it.** The value travels as it was written: in the manifest
 * to the worker, and through the fleet's records and the agent's feed to every gateway. Both ends parse it with
 * `httpSettings`, and nothing in between knows its keys.
 *
 * **Turned down:** asking a worker for the value. A gateway needs it also while the site sleeps or its node is away.
 */
export { AddressRanges } from "./address_ranges.ts";
export { settingsForGateways } from "./for_gateways.ts";
export { HTTP_KEYS, type HttpSettings, httpSettings } from "./http_keys.ts";
export { INNER_PATH, parseHosts, SECRET_NAME } from "./value_types.ts";
export { isPrivateName } from "./private_name.ts";

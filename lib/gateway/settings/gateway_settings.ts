import { CellError, isLoopback, optionError, orElse, parseBoolean, withReason } from "../../base/mod.ts";
import { GATEWAY_DEFAULTS, type GatewaySettings, NODE_KEYS } from "../../host/home/mod.ts";
import type { RoleHost } from "../../service/role/mod.ts";
import { wantedListeners } from "./listen_addresses.ts";

/**
 * The environment variable that marks a gateway as deployed from `[gateway]` in `node.toml`. Its value is a hash of
 * that table, so changed settings cause a new release.
 */
export const TABLE_VARIABLE = "GATEWAY_TABLE";

/**
 * The settings of `node.toml`, overridden by the variables `GATEWAY_*` that options set, for the gateway that runs as
 * `service`. Throws INVALID_ARGUMENT, or FAILED_PRECONDITION if they turn off all listeners.
 */
export function gatewaySettings(
  env: RoleHost["env"],
  inFile: GatewaySettings = GATEWAY_DEFAULTS,
  service = "gateway",
): GatewaySettings {
  const setting = <Key extends keyof GatewaySettings>(key: Key, valueOf: (words: string[]) => unknown) => {
    const name = NODE_KEYS.gateway[key].path.replace("gateway.", "");
    const variable = `GATEWAY_${name.toUpperCase()}`;
    const words = (env[variable] ?? "").split(/[\s,]+/).filter((word) => word !== "");
    if (words.length === 0) return inFile[key];
    const { read, expected } = NODE_KEYS.gateway[key].type;
    const value = orElse(() => read(valueOf(words)) as GatewaySettings[Key] | undefined, undefined);
    if (value !== undefined) return value;
    const found = JSON.stringify(words.join(",").slice(0, 80));
    throw withReason(optionError(`--${name.replace("_", "-")} (${variable})`, expected, found), {
      kind: "role-option",
    });
  };
  const last = (words: string[]): string => words.at(-1)!;
  const acmeEmail = setting("acmeEmail", last);
  // Read this variable whole, not split into words, because a path may contain spaces and commas.
  const acmeCa = setting("acmeCa", () => env["GATEWAY_ACME_CA"]);
  return checked(service, {
    http: setting("http", last),
    consul: setting("consul", last),
    dns: setting("dns", last),
    hosts: setting("hosts", (words) => words),
    origins: setting("origins", (words) => words),
    trustedProxies: setting("trustedProxies", (words) => words),
    tokens: setting("tokens", (words) => parseBoolean(last(words))),
    isPublic: setting("isPublic", (words) => parseBoolean(last(words))),
    publicHttp: setting("publicHttp", last),
    publicHttps: setting("publicHttps", last),
    publicRate: setting("publicRate", (words) => Number(last(words))),
    acmeUrl: setting("acmeUrl", last),
    ...acmeEmail && { acmeEmail },
    ...acmeCa && { acmeCa },
  });
}

function checked(service: string, settings: GatewaySettings): GatewaySettings {
  const { http, tokens, trustedProxies, isPublic, publicHttp, publicHttps } = settings;
  if (wantedListeners(settings).size === 0) {
    throw new CellError("FAILED_PRECONDITION", "starting the gateway: http, consul and dns are all false");
  }
  if (isPublic && service !== "gateway") {
    const why = "other nodes find a public gateway by the name gateway. Leave out --name, or add --no-public.";
    throw new CellError("INVALID_ARGUMENT", `starting ${service}: ${why}`);
  }
  if (isPublic && publicHttp.port !== 0 && Bun.deepEquals(publicHttp, publicHttps)) {
    throw new CellError(
      "INVALID_ARGUMENT",
      `starting the gateway: public_http and public_https both have the port ${publicHttp.port}. Change one of them.`,
    );
  }
  // Require tokens behind a proxy. The proxy connects from loopback and forwards any Host, even `localhost`, so its
  // clients would pass for local users.
  if (trustedProxies.length === 0 || tokens || http === false || !isLoopback(http.host)) return settings;
  throw new CellError(
    "INVALID_ARGUMENT",
    "starting the gateway: with trusted_proxies, the proxy's clients could call all services and read their logs. " +
      "Add --tokens, or remove tokens = false from [gateway] of node.toml. Published hosts need no token. See cell help guide gateway.",
  );
}

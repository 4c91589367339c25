import { PORT_MAX } from "../../../base/mod.ts";
import { isHost } from "./host_port.ts";
import { ipVersion } from "./ip_version.ts";
import type { NodeTableReader } from "./node_table_reader.ts";

/** An IP address of this machine, without brackets, and a port; 0 is any free one. */
export interface ListenAddress {
  readonly host: string;
  readonly port: number;
}

/** The settings in `[gateway]` of `node.toml`. An address is false for a listener that is off. */
export interface GatewaySettings {
  /** Calls, the dashboard and metrics. @default 127.0.0.1:8080 */
  readonly http: ListenAddress | false;
  /** The Consul-compatible catalog. @default 127.0.0.1:8500 */
  readonly consul: ListenAddress | false;
  /** UDP and TCP. @default 127.0.0.1:8600 */
  readonly dns: ListenAddress | false;
  /** Names under which clients reach the gateway, in lower case. Addresses and `localhost` need no entry. @default none */
  readonly hosts: readonly string[];
  /** Origins of the web pages that may call. @default none */
  readonly origins: readonly string[];
  /** Whether requests to a loopback address need a token, too. @default false */
  readonly tokens: boolean;
}

/** How one setting is read. `read` gives undefined for a value that is not as `expected`. */
export interface GatewayKey<T> {
  readonly expected: string;
  read(value: unknown): T | undefined;
}

const LOOPBACK = "127.0.0.1";
const LIST_LENGTH_MAX = 256;

/** The settings of a gateway that was told nothing. */
export const GATEWAY_DEFAULTS = {
  http: { host: LOOPBACK, port: 8080 },
  consul: { host: LOOPBACK, port: 8500 },
  dns: { host: LOOPBACK, port: 8600 },
  hosts: [],
  origins: [],
  tokens: false,
} as const satisfies GatewaySettings;

/** The keys of `[gateway]`. The options of `cell gateway` are read by the same rules. */
export const GATEWAY_KEYS: { readonly [Key in keyof GatewaySettings]: GatewayKey<GatewaySettings[Key]> } = {
  http: addressKey(GATEWAY_DEFAULTS.http),
  consul: addressKey(GATEWAY_DEFAULTS.consul),
  dns: addressKey(GATEWAY_DEFAULTS.dns),
  hosts: { expected: 'a list of names such as "api.example.com"', read: listOf(readHostName) },
  origins: { expected: 'a list of origins such as "https://app.example.com", without "*"', read: listOf(readOrigin) },
  tokens: { expected: "true or false", read: (value) => typeof value === "boolean" ? value : undefined },
};

/** Reads `[gateway]`; undefined without the table. Throws FAILED_PRECONDITION that names the key. */
export function readGateway(table: NodeTableReader | undefined): GatewaySettings | undefined {
  if (table === undefined) return undefined;
  table.refuseOthers("key", Object.keys(GATEWAY_KEYS));
  const value = <Key extends keyof GatewaySettings>(key: Key): GatewaySettings[Key] =>
    table.value(key, GATEWAY_KEYS[key].expected, GATEWAY_KEYS[key].read, GATEWAY_DEFAULTS[key] as GatewaySettings[Key]);
  return {
    http: value("http"),
    consul: value("consul"),
    dns: value("dns"),
    hosts: value("hosts"),
    origins: value("origins"),
    tokens: value("tokens"),
  };
}

/** A port alone, also as ":8080", means loopback: only an address that is written out opens the gateway to others. */
function addressKey(usual: ListenAddress): GatewayKey<ListenAddress | false> {
  const read = (value: unknown): ListenAddress | false | undefined => {
    if (typeof value === "boolean") return value && usual;
    if (typeof value !== "string" && typeof value !== "number") return undefined;
    const text = String(value).trim().toLowerCase().replace(/^http:\/\/(.*?)\/?$/, "$1");
    if (text === "false" || text === "off") return false;
    if (ipVersion(text) === 6) return { host: text, port: usual.port };
    const [all, name = "", digits] = /^(\[.*\]|[^:]*)(?::(\d{1,5}))?$/.exec(text.replace(/^\d+$/, ":$&")) ?? [];
    const host = name === "" || name === "localhost" ? LOOPBACK : name.replace(/^\[(.*)\]$/, "$1");
    const port = Number(digits ?? usual.port);
    return all && ipVersion(host) !== 0 && port <= PORT_MAX ? { host, port } : undefined;
  };
  return { expected: `an IP address and a port such as "${usual.host}:${usual.port}", or false`, read };
}

function readHostName(text: string): string | undefined {
  const name = text.toLowerCase().replace(/\.?(?::\d+)?$/, "");
  return isHost(name) ? name : undefined;
}

/** The origin as browsers send it: in lower case, without the scheme's usual port and without a slash. */
function readOrigin(text: string): string | undefined {
  const url = URL.parse(text);
  if (url === null || url.host === "" || url.host.includes("*") || url.pathname.length > 1) return undefined;
  return `${url.protocol}//${url.host}`;
}

/** A single text counts as a list of one. */
function listOf(readItem: (text: string) => string | undefined): (value: unknown) => string[] | undefined {
  return (value) => {
    const given: unknown[] = Array.isArray(value) ? value : [value];
    const items = given.flatMap((item) => (typeof item === "string" ? readItem(item.trim()) : undefined) ?? []);
    return items.length === given.length && items.length <= LIST_LENGTH_MAX ? items : undefined;
  };
}

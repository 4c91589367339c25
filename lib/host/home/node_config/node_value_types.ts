import {
  BUILT_IN_LABELS,
  LABEL_RULE,
  type Labels,
  LABELS_BYTES_MAX,
  LABELS_MAX,
  labelWord,
  PORT_MAX,
} from "../../../base/mod.ts";
import { EntryError, fromText, isTable, isZero, showValue, type ValueType } from "../../toml/mod.ts";
import { isHost } from "./host_port.ts";
import { ipVersion } from "./ip_version.ts";

/** An IP address of this machine, without brackets, and a port; 0 is any free one. */
export interface ListenAddress {
  readonly host: string;
  readonly port: number;
}

/** The host of a listener whose address names none. */
export const LOOPBACK = "127.0.0.1";

/**
 * The value type of a listen address. A port alone, or ":8080", means loopback: only an explicit address exposes a
 * listener to other machines.
 */
export function listenAddress(usualPort: number): ValueType<ListenAddress | false> {
  const read = (value: unknown): ListenAddress | false | undefined => {
    if (typeof value === "boolean") return value && { host: LOOPBACK, port: usualPort };
    if (typeof value !== "string" && typeof value !== "number") return undefined;
    const text = String(value).trim().toLowerCase().replace(/^http:\/\/(.*?)\/?$/, "$1");
    if (text === "false" || text === "off") return false;
    if (ipVersion(text) === 6) return { host: text, port: usualPort };
    const [all, name = "", digits] = /^(\[.*\]|[^:]*)(?::(\d{1,5}))?$/.exec(text.replace(/^\d+$/, ":$&")) ?? [];
    const host = name === "" || name === "localhost" ? LOOPBACK : name.replace(/^\[(.*)\]$/, "$1");
    const port = Number(digits ?? usualPort);
    return all && ipVersion(host) !== 0 && port <= PORT_MAX ? { host, port } : undefined;
  };
  return { expected: `an IP address and a port such as "${LOOPBACK}:${usualPort}", or false`, read };
}

/** As `listenAddress`, but a port alone means all addresses of the machine. */
export function publicAddress(usualPort: number): ValueType<ListenAddress> {
  const { read } = listenAddress(usualPort);
  return {
    expected: `a port, or an IP address and a port such as "203.0.113.7:${usualPort}"`,
    read: (value) =>
      typeof value !== "object" && read(String(value).replace(/^\s*:?(\d+)\s*$/, "[::]:$1")) || undefined,
  };
}

/** The value type of an email address. A `mailto:` prefix is removed. */
export const EMAIL: ValueType<string> = {
  expected: 'an address such as "me@example.com"',
  read: fromText((text) => /^(?:mailto:)?([^\s@,:?<>]{1,64}@[^\s@,:?<>]{1,253})$/i.exec(text.trim())?.[1]),
};

/** A URL with the scheme https, and without a password. */
export const HTTPS_URL: ValueType<string> = {
  expected: 'a URL that begins with "https://"',
  read: fromText((text) => {
    const url = URL.parse(text.trim());
    return url?.protocol === "https:" && url.username + url.password === "" && url.href.length <= 512
      ? url.href
      : undefined;
  }),
};

/** A host's name in lower case, without a port. */
export const HOST_NAME: ValueType<string> = {
  expected: 'a list of names such as "api.example.com"',
  read: fromText((text) => [text.trim().toLowerCase().replace(/\.?(?::\d+)?$/, "")].find(isHost)),
};

/** An origin as browsers send it: in lower case, without the scheme's usual port and without a slash. */
export const ORIGIN: ValueType<string> = {
  expected: 'a list of origins such as "https://app.example.com", without "*"',
  read: fromText((text) => {
    const url = URL.parse(text.trim());
    if (url === null || url.host === "" || url.host.includes("*") || url.pathname.length > 1) return undefined;
    return `${url.protocol}//${url.host}`;
  }),
};

/** An IP address, or a range of them in CIDR notation. */
export const ADDRESS_RANGE: ValueType<string> = {
  expected: 'a list of addresses or ranges such as "127.0.0.1" or "10.0.0.0/8"',
  read: fromText((text) => {
    const [range, address = "", bits = 0] = /^([^/%]+)(?:\/(\d+))?$/.exec(text.trim()) ?? [];
    const version = ipVersion(address);
    return version !== 0 && Number(bits) <= (version === 4 ? 32 : 128) ? range : undefined;
  }),
};

/** The value type of a port range, including both ends. */
export const PORT_RANGE: ValueType<{ readonly first: number; readonly last: number }> = {
  expected: 'the first and the last port, such as "20000-20100"',
  read: fromText((text) => {
    const [, first = 0, last = 0] = /^(\d{1,5})\s*-\s*(\d{1,5})$/.exec(text)?.map(Number) ?? [];
    return first >= 1 && first <= last && last <= PORT_MAX ? { first, last } : undefined;
  }),
};

/** The value type of an amount that can be disabled: false, "off" and zero are read as the number `off`. */
export function amountOrOff(what: string, read: (text: string) => number | undefined, off: number): ValueType<number> {
  const isOff = (value: unknown) => /^\s*(?:false|off)\s*$/i.test(String(value)) || isZero(value);
  return {
    expected: `${what}, or false`,
    read: (value) => typeof value === "object" ? undefined : isOff(value) ? off : read(String(value)),
  };
}

/** Labels in lower case, from a table or from a list such as `["disk=ssd"]`, which is how `where` is written. */
export const LABELS: ValueType<Labels> = {
  expected: 'a table such as { disk = "ssd" }',
  read(value) {
    if (isTable(value)) return labelsOf(Object.entries(value));
    const pairs = Array.isArray(value) ? value.map((item) => typeof item === "string" ? item.split("=") : []) : [[]];
    return pairs.every(({ length }) => length === 2) ? labelsOf(pairs as [string, string][]) : undefined;
  },
};

function labelsOf(entries: readonly [string, unknown][]): Labels {
  const labels = new Map<string, string>();
  for (const [name, written] of entries) {
    const key = labelWord(name);
    if (key === undefined) throw new EntryError(name, `expected keys of ${LABEL_RULE}`);
    if (BUILT_IN_LABELS.some((builtIn) => builtIn === key)) {
      throw new EntryError(name, `every node has this label already. Set ${key === "node" ? "id" : key} below [node]`);
    }
    if (labels.has(key)) throw new EntryError(name, `${key} is given twice`);
    const value = typeof written === "object" ? undefined : labelWord(String(written));
    if (value === undefined) throw new EntryError(name, `expected ${LABEL_RULE}, found ${showValue(written)}`);
    labels.set(key, value);
  }
  const bytes = [...labels].flat().join("").length;
  if (labels.size <= LABELS_MAX && bytes <= LABELS_BYTES_MAX) return Object.fromEntries(labels);
  throw new RangeError(
    `expected at most ${LABELS_MAX} labels of ${LABELS_BYTES_MAX} characters together, found ${labels.size} of ${bytes}`,
  );
}

import { CellError, tolerating } from "../../base/mod.ts";
import {
  EntryError,
  isTable,
  listOf,
  refined,
  showValue,
  text,
  type ValueType,
  wholeNumber,
} from "../../host/toml/mod.ts";
import type { PortTable } from "../../service/proxy_protocol/mod.ts";
import { isInnerName } from "../format/mod.ts";

/** The maximum number of hosts of a service. Each is part of a record that all nodes store. */
const HOSTS_MAX = 16;
/** The maximum number of public ports of a service, for the same reason. */
const PORTS_MAX = 16;
const PORT = wholeNumber(1, 65535);
const PATH_BYTES_MAX = 200;
const HOST_NAME = /^(?:\*\.)?(?:[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9])?\.)*[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;
/**
 * Matches the host names reserved for the gateway: operators send their tokens to them, and it lists all services
 * there.
 */
const GATEWAY_NAME = /^(?:\*\.)?localhost$|^127(?:\.\d+){3}$|^0\.0\.0\.0$|\.(?:cell|consul)$/;
const STOP_SIGNALS: readonly NodeJS.Signals[] = [
  "SIGTERM",
  "SIGINT",
  "SIGQUIT",
  "SIGHUP",
  "SIGUSR1",
  "SIGUSR2",
  "SIGWINCH",
];

/**
 * The value type of a command: a program and its arguments. A single string with spaces is refused, because no shell
 * splits it.
 */
export const COMMAND: ValueType<string[]> = {
  expected: 'a list of words in quotes such as ["python3", "app.py"]',
  read(value) {
    if (typeof value === "string" && /\s/.test(value.trim())) {
      const words = /[|&;<>$`"'*=]/.test(value) ? ["sh", "-c", value] : value.trim().split(/\s+/);
      throw new RangeError(`expected a list of words, found one text. Write [${words.map(quoted).join(", ")}]`);
    }
    const words: unknown[] = Array.isArray(value) ? value : [value];
    const isWord = (word: unknown): boolean =>
      typeof word === "number" || (typeof word === "string" && !word.includes("\0"));
    return words.length > 0 && words[0] !== "" && words.every(isWord) ? words.map(String) : undefined;
  },
};

/** The value type of one command, or of a list of commands. */
export const COMMANDS: ValueType<string[] | string[][]> = {
  expected: COMMAND.expected,
  read(value) {
    if (!Array.isArray(value) || value.length === 0 || !value.every(Array.isArray)) return COMMAND.read(value);
    const commands = value.map((one) => COMMAND.read(one));
    return commands.every((one) => one !== undefined) ? commands : undefined;
  },
};

/** The name of a signal, in any letter case, with or without "SIG". */
export const STOP_SIGNAL: ValueType<NodeJS.Signals> = refined(
  text(`one of ${STOP_SIGNALS.map(quoted).join(", ")}`),
  (name) => STOP_SIGNALS.find((signal) => signal === name.trim().toUpperCase().replace(/^(?:SIG)?/, "SIG")),
);

/**
 * The value type of a list of host names, normalized as clients send them: in lower case, and with Punycode for
 * non-ASCII letters.
 */
export const HOSTS: ValueType<string[]> = refined(
  listOf(
    refined(text(`a list of at most ${HOSTS_MAX} names such as ["shop.example.com", "*.example.com"]`), hostName),
    HOSTS_MAX,
  ),
  (hosts) => [...new Set(hosts)],
);

/**
 * Parses host names that do not come from a `cell.toml`. Throws INVALID_ARGUMENT with a message that begins with
 * `what`.
 */
export function parseHosts(names: readonly string[], what: string): string[] {
  const hosts = tolerating(RangeError, () => HOSTS.read([...names]));
  if (hosts !== undefined) return hosts;
  throw new CellError("INVALID_ARGUMENT", `${what}: expected ${HOSTS.expected}, found ${JSON.stringify(names)}`);
}

/** The value type of a URL path prefix, normalized as clients send it, and without a trailing slash. */
export const PATH_PREFIX: ValueType<string> = refined(
  text(
    `a path in quotes such as "/api", of at most ${PATH_BYTES_MAX} bytes, without "?", "#" and "*"`,
    (path) => targetOf(path).length <= PATH_BYTES_MAX && !/[?#*]/.test(path),
  ),
  (path) => targetOf(path).replace(/(?<=.)\/+$/, ""),
);

/** A path with an optional query. */
export const REQUEST_TARGET: ValueType<string> = refined(
  text('a path in quotes such as "/up"', (path) => !path.includes("://")),
  targetOf,
);

/** A file or folder within the service's folder. */
export const INNER_PATH: ValueType<string> = refined(
  text('a path within the service\'s folder, such as "dist"', (path) => path !== "" && !path.startsWith("/")),
  (path) => {
    const names = path.split(/[/\\]/).filter((name) => name !== "" && name !== ".");
    return names.includes("..") ? undefined : names.join("/") || ".";
  },
);

/** The table `[cell.tcp]`. Its value is true, and its one key has a row of its own. */
export const TCP_TABLE: ValueType<true> = {
  expected: "a table without keys, or with an image's port",
  read: (value) => isTable(value) && Object.keys(value).every((name) => name === "port") ? true : undefined,
};

/** The table `[cell.ports]`. */
export const PORT_TABLE: ValueType<PortTable> = {
  expected: `a table [cell.ports] with at most ${PORTS_MAX} lines such as 2222 = 22`,
  read(value) {
    if (!isTable(value) || Object.keys(value).length > PORTS_MAX) return undefined;
    return Object.fromEntries(Object.entries(value).map(([name, target]) => [name, portTarget(name, target)]));
  },
};

function portTarget(name: string, written: unknown): PortTable[string] {
  if (/udp/i.test(`${name} ${showValue(written)}`)) throw new EntryError(name, "Cell forwards TCP only, and no UDP");
  if (PORT.read(name)?.toString() !== name) {
    throw new EntryError(name, `the key is the public port: expected ${PORT.expected}, as in 2222 = 22`);
  }
  const target = written === "{port}" ? written : PORT.read(written);
  if (target !== undefined) return target;
  throw new EntryError(name, `expected the program's port from 1 to 65535, or "{port}", found ${showValue(written)}`);
}

/** Normalizes a host name. Also accepts a URL without a path, as copied from a browser. */
function hostName(written: string): string | undefined {
  const [, wildcard = "", rest = ""] = /^(?:https?:\/\/)?(\*\.)?([^/:@?#*\s]+?)\.?\/?$/i.exec(written.trim()) ?? [];
  const name = wildcard + (URL.parse(`http://${rest}`)?.hostname ?? "");
  if (GATEWAY_NAME.test(name)) {
    throw new RangeError(`the gateway needs the name ${name} itself. The service already answers at NAME.localhost`);
  }
  return name.length <= 253 && HOST_NAME.test(name) ? name : undefined;
}

function targetOf(path: string): string {
  const { pathname, search } = new URL(`http://host/${path.trim().replace(/^\/+/, "")}`);
  return pathname + search;
}

function quoted(word: string): string {
  return JSON.stringify(word);
}

/** A path inside the service's folder. A final slash marks a folder. */
export const WRITABLE_PATH: ValueType<string> = {
  expected: 'paths inside the folder, without wildcards, such as ["conf/", "app.ini"]',
  read(value) {
    if (typeof value !== "string" || /[*?\\]|^[!~]|\{data\}/.test(value)) return undefined;
    const path = value.replace(/^\.\//, "");
    if (/(?:^|\/)node_modules(?:\/|$)/.test(path)) {
      throw new RangeError(`${quoted(value)} cannot be data, because node_modules belongs to one release`);
    }
    return isInnerName(path.replace(/\/$/, "")) ? path : undefined;
  },
};

/** A pattern of `exclude`, normalized to one of `files`. A pattern such as `*.log` matches at any depth. */
export const EXCLUDED_PATTERN: ValueType<string> = refined(
  text('a list such as ["node_modules", "*.log"], without "!"', (pattern) => !/^!|^[./]*$/.test(pattern)),
  (pattern) => pattern.replace(/^\*[^/]*\/?$/, "**/$&").replace(/^\/+/, ""),
);

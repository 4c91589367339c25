import { CellError, tolerating } from "../../base/mod.ts";
import { listOf, refined, text, type ValueType } from "../../host/toml/mod.ts";

/** The maximum number of hosts of a service. Each is part of a record that all nodes store. */
const HOSTS_MAX = 16;
const LABEL_LENGTH_MAX = 63;
const PATH_BYTES_MAX = 200;
const HOST_NAME = /^(?:\*\.)?(?:[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9])?\.)*[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;
/**
 * Matches the host names reserved for the gateway: operators send their tokens to them, and it lists all services
 * there.
 */
const GATEWAY_NAME = /^(?:\*\.)?localhost$|^127(?:\.\d+){3}$|^0\.0\.0\.0$|\.(?:cell|consul)$/;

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

/** One name in a list of secrets. */
export const SECRET_NAME: ValueType<string> = text(
  'a list of names such as ["STRIPE_KEY"]',
  (name) => /^[A-Za-z_]\w*$/.test(name),
);

/** Normalizes a host name. Also accepts a URL without a path, as copied from a browser. */
function hostName(written: string): string | undefined {
  const label = written.split(".").find(({ length }) => length > LABEL_LENGTH_MAX);
  if (label !== undefined) {
    throw new RangeError(`a name has at most ${LABEL_LENGTH_MAX} characters between its dots, found ${label.length}`);
  }
  if (/\{stage\}/i.test(written)) {
    throw new RangeError('{stage} works only in a table of the application, such as [stage."pr-*".web.http]');
  }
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

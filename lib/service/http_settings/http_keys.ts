import { ADDRESS_RANGE } from "../../host/home/mod.ts";
import {
  BOOLEAN,
  cellKey,
  listOf,
  refined,
  type Values,
  valuesOrDefaults,
  type WrittenSettings,
} from "../../host/toml/mod.ts";
import { HOSTS, INNER_PATH, PATH_PREFIX, REQUEST_TARGET, SECRET_NAME } from "./value_types.ts";
import { AddressRanges } from "./address_ranges.ts";
import { headerTable } from "./header_table.ts";

/** The maximum length of `allow_from`. */
export const ALLOWED_RANGES_MAX = 256;

/** The keys of `[cell.http]`. They are a group of `CELL_KEYS`. */
export const HTTP_KEYS = {
  hosts: cellKey("cell.http.hosts", "0.2.0", HOSTS, {
    default: [],
    doc: "The host names under which gateways [publish the service](../services/http.md). One may begin with `*.`.",
  }),
  redirectFrom: cellKey("cell.http.redirect_from", "0.3.0", HOSTS, {
    doc: "Host names that [redirect](../services/sites.md#redirects) to the first name in `hosts`.",
  }),
  password: cellKey("cell.http.password", "0.3.0", {
    ...SECRET_NAME,
    expected: 'the name of a secret, such as "SITE_PASSWORD"',
  }, {
    doc: "The name of the secret that visitors need as their [password](../services/sites.md#a-password).",
  }),
  allowFrom: cellKey(
    "cell.http.allow_from",
    "0.4.0",
    refined(listOf(ADDRESS_RANGE, ALLOWED_RANGES_MAX), withoutHiddenIpv4),
    {
      unset: "everybody",
      doc:
        "The addresses and ranges that may visit a [private site](../services/sites.md#a-private-site). Others get 404.",
    },
  ),
  headers: cellKey("cell.http.headers", "0.4.0", headerTable(isHttpKey), {
    doc: 'The [headers](../services/sites.md#headers) that gateways set on each answer. `""` removes a header.',
  }),
  errorPage: cellKey("cell.http.error_page", "0.3.0", INNER_PATH, {
    doc: "An HTML file that gateways show [while the service cannot answer](../services/sites.md#an-error-page).",
  }),
  path: cellKey("cell.http.path", "0.2.0", PATH_PREFIX, {
    default: "/",
    doc: "The prefix of the service's paths at its hosts. The longest prefix wins. The program sees the whole path.",
  }),
  health: cellKey("cell.http.health", "0.2.0", REQUEST_TARGET, {
    unset: "any answer below 500 at `path`",
    doc: "The path of the health check. It has to answer with a status below 400.",
  }),
  static: cellKey("cell.http.static", "0.2.0", INNER_PATH, {
    doc: "A folder of static files. A request that matches a file does not reach the program.",
  }),
  spa: cellKey("cell.http.spa", "0.2.0", BOOLEAN, {
    default: false,
    doc: "Whether `index.html` answers for pages that have no file.",
  }),
  sticky: cellKey("cell.http.sticky", { true: "0.3.0" }, BOOLEAN, {
    unset: "`false`",
    doc: "Whether a cookie keeps each visitor with one instance.",
  }),
  methods: cellKey("cell.http.methods", "0.2.0", PATH_PREFIX, {
    doc: "The path below which browsers call the typed methods.",
  }),
};

/** The parsed `[cell.http]`. */
export type HttpSettings = Readonly<Values<typeof HTTP_KEYS>>;

/** Parses the keys of `[cell.http]` among written settings. It ignores those that only a later version knows. */
export function httpSettings(written: WrittenSettings | undefined): HttpSettings {
  const settings = valuesOrDefaults(HTTP_KEYS, written);
  // A list that only a later version can read must not open the site.
  return HTTP_KEYS.allowFrom.path in (written ?? {}) ? { allowFrom: [], ...settings } : settings;
}

function isHttpKey(name: string): boolean {
  return Object.values(HTTP_KEYS).some(({ path }) => path === `cell.http.${name}`);
}

/** Throws RangeError for "::/0" alone, or "::ffff:10.0.0.0/8". Each has every IPv4 address in its mapped form. */
function withoutHiddenIpv4(ranges: string[]): string[] {
  const wide = ranges.find((range) => range.includes(":") && hasAllOfIpv4(new AddressRanges([range])));
  if (wide === undefined || ranges.includes("0.0.0.0/0")) return ranges;
  throw new RangeError(`${wide} admits all of IPv4 too. Write "2000::/3" for the IPv6 internet, or add "0.0.0.0/0"`);
}

function hasAllOfIpv4(range: AddressRanges): boolean {
  return range.has("0.0.0.0") && range.has("255.255.255.255");
}

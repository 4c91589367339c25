import type { HttpSite, SiteRules } from "../../service/agent_api/mod.ts";
import { AddressRanges, type HttpSettings, httpSettings } from "../../service/http_settings/mod.ts";

/** A site with its rules. */
export interface Site extends HttpSite, Partial<Omit<SiteRules, "service" | "settings">> {
  /** Absent for a site without rules. It lacks the hosts: those of `HttpSite` count. */
  readonly settings?: HttpSettings | undefined;
  /** The addresses of `allow_from`; absent if everybody may visit. */
  readonly visitors?: AddressRanges | undefined;
}

/** The site that a Host names. */
export interface SiteMatch {
  /** The matching site; undefined if the Host has sites but none matches the path. */
  readonly site: Site | undefined;
  /** Whether the Host is in the site's `hosts`. Otherwise it is one of the names that the gateway has for every service. */
  readonly isPublished: boolean;
  /** The host to which this Host redirects. */
  readonly redirectTo?: string | undefined;
}

const NO_PATH: SiteMatch = { site: undefined, isPublished: true };
const LOCALHOST = ".localhost";

/** The sites of the cluster, by host and path. */
export class SiteTable {
  /** The sites of each host, longest path first. */
  readonly #byHost = new Map<string, SiteMatch[]>();
  readonly #byService = new Map<string, SiteMatch>();

  constructor(sites: readonly HttpSite[], rules: readonly SiteRules[] = []) {
    const rulesOf = new Map(rules.map((one) => [one.service, parsedRules(one)]));
    for (const listed of sites.toSorted((one, other) => other.path.length - one.path.length)) {
      const site: Site = { ...listed, ...rulesOf.get(listed.service) };
      this.#byService.set(site.service, { site, isPublished: false });
      for (const host of site.hosts) {
        const redirectTo = site.redirectFrom?.includes(host) ? site.redirectTo : undefined;
        this.#byHost.set(host, [...this.#byHost.get(host) ?? [], { site, isPublished: true, redirectTo }]);
      }
    }
  }

  /** Returns the site of a service that is addressed by its name instead of a published host. */
  ofService(service: string): SiteMatch | undefined {
    return this.#byService.get(service);
  }

  /**
   * Finds the site for a request. An exact host wins over a wildcard, and a longer wildcard over a shorter one. `host`
   * is from `hostName`.
   */
  find(host: string, path: string): SiteMatch | undefined {
    for (let name: string | undefined = host; name !== undefined; name = widerPattern(name)) {
      const claims = this.#byHost.get(name);
      if (claims !== undefined) return claims.find(({ site }) => isBelow(path, site!.path)) ?? NO_PATH;
    }
    return host.endsWith(LOCALHOST) ? this.ofService(host.slice(0, -LOCALHOST.length)) : undefined;
  }
}

function parsedRules(rules: SiteRules): Partial<Site> {
  const settings = httpSettings(JSON.parse(rules.settings ?? "{}"));
  return { ...rules, settings, visitors: settings.allowFrom && new AddressRanges(settings.allowFrom) };
}

/** The name in a Host header, in lower case, without its port and a final dot; empty if it is none. */
export function hostName(header: string | null): string {
  return /^([\w.-]{0,253}\w)\.?(?::\d{0,5})?$/.exec(header?.toLowerCase() ?? "")?.[1] ?? "";
}

/** Whether a path belongs to the site at `prefix`. */
export function isBelow(path: string, prefix: string): boolean {
  return prefix === "/" || (path.startsWith(prefix) && (path.length === prefix.length || path[prefix.length] === "/"));
}

/** Returns the next wider wildcard: `*.example.com` for `shop.example.com`, and `*.com` for `*.example.com`. */
function widerPattern(name: string): string | undefined {
  const dot = name.indexOf(".", name.startsWith("*.") ? 2 : 1);
  return dot === -1 ? undefined : `*${name.slice(dot)}`;
}

import { MS } from "../../base/mod.ts";
import type { HttpSite, SiteRules } from "../../service/agent_api/mod.ts";
import type { AgentFeed } from "../feed/mod.ts";
import { hostName, type Site, type SiteMatch, SiteTable } from "./site_table.ts";

/** A request for an unknown host has an older list confirmed by the agent, because its site may have just been deployed. */
const REFRESH_MS = 100 * MS;
/** How long a request for an unknown host waits for that confirmation. */
const REFRESH_WAIT_MS = 250 * MS;

/**
 * Caches the agent's list of sites, the services with `[cell.http]`. While no agent answers, the last list stays in
 * use.
 */
export class SiteDirectory {
  #table = new SiteTable([]);
  #sites: readonly HttpSite[] | undefined;
  #rules: readonly SiteRules[] | undefined;

  constructor(private readonly feed: AgentFeed) {}

  /** Whether an agent has listed the sites. Until then, any host may be a site's. */
  get isKnown(): boolean {
    return this.feed.state.sites !== undefined;
  }

  /** Returns the site of a service that is addressed by its name instead of a published host. */
  ofService(service: string): SiteMatch | undefined {
    return this.#current().ofService(service);
  }

  /** The site for a request; undefined if its Host belongs to none. */
  find(hostHeader: string | null, path: string): SiteMatch | undefined {
    return this.#current().find(hostName(hostHeader), path);
  }

  /** Whether a site that was found earlier has no password now, and still has the same hosts and paths. */
  isOpen({ service, hosts, path, methods }: Site): boolean {
    const now = this.ofService(service)?.site;
    return now !== undefined && !now.hasPassword &&
      Bun.deepEquals([now.hosts, now.path, now.methods], [hosts, path, methods]);
  }

  /** Resolves when the list is fresh, or after `REFRESH_WAIT_MS`. */
  refresh(): Promise<void> {
    return this.feed.confirm(REFRESH_MS, REFRESH_WAIT_MS);
  }

  #current(): SiteTable {
    const { sites, rules } = this.feed.state;
    if (sites !== this.#sites || rules !== this.#rules) {
      this.#table = new SiteTable(sites ?? [], rules);
      this.#sites = sites;
      this.#rules = rules;
    }
    return this.#table;
  }
}

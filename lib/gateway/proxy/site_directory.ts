import { answerWithin, MS, repeatAligned, SECOND } from "../../base/mod.ts";
import { unlessTooOld } from "../../service/agent_client/mod.ts";
import type { ClusterView } from "../cluster/mod.ts";
import { hostName, type SiteMatch, SiteTable } from "./site_table.ts";

const POLL_MS = 1 * SECOND;
/**
 * The minimum interval between reloads of the site list. A request for an unknown host triggers a reload, because its
 * site may have just been deployed.
 */
const REFRESH_MS = 100 * MS;
/** How long a request for an unknown host waits for the site list to be reloaded from the agent. */
const REFRESH_WAIT_MS = 250 * MS;

/**
 * Caches the agent's list of sites, the services with `[cell.http]`. While no agent answers, the last list stays in
 * use.
 */
export class SiteDirectory {
  #table = new SiteTable([]);
  #text = "[]";
  #askedAtMs = -Infinity;
  #asking: Promise<void> | undefined;

  constructor(private readonly view: Pick<ClusterView, "agent">) {}

  /** Resolves after the first answer, and goes on polling until the gateway stops. */
  async follow(stopping: AbortSignal): Promise<void> {
    await this.#ask();
    repeatAligned(POLL_MS, stopping, () => void this.#ask());
  }

  /** Returns the site of a service that is addressed by its name instead of a published host. */
  ofService(service: string): SiteMatch | undefined {
    return this.#table.ofService(service);
  }

  /** The site for a request; undefined if its Host belongs to none. */
  find(hostHeader: string | null, path: string): SiteMatch | undefined {
    return this.#table.find(hostName(hostHeader), path);
  }

  /** Resolves when the list is fresh, or after `REFRESH_WAIT_MS`. */
  async refresh(): Promise<void> {
    const ageMs = performance.now() - this.#askedAtMs;
    const asking = ageMs < REFRESH_MS ? this.#asking : this.#ask();
    // Measure the wait from the start of the reload, so that a hanging agent delays only the first requests.
    const leftMs = this.#askedAtMs + REFRESH_WAIT_MS - performance.now();
    if (asking !== undefined && leftMs > 0) await answerWithin(asking, leftMs);
  }

  #ask(): Promise<void> {
    const { agent } = this.view;
    if (agent === undefined || this.#asking !== undefined) return this.#asking ?? Promise.resolve();
    this.#askedAtMs = performance.now();
    return this.#asking = unlessTooOld(agent.sites()).then((sites = []) => {
      const text = JSON.stringify(sites);
      if (text !== this.#text) [this.#table, this.#text] = [new SiteTable(sites), text];
    }, () => {
      // Keep the last list. `ClusterView` reconnects to the agent.
    }).finally(() => this.#asking = undefined);
  }
}

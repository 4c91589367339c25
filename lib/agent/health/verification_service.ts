import { networkInterfaces } from "node:os";
import { CellError, errorCode, holdsWithin, MINUTE, SECOND } from "../../base/mod.ts";
import type { TemporaryToken } from "../../gateway/access/mod.ts";
import { formatInstanceId } from "../../host/home/mod.ts";
import type {
  DomainsApi,
  ServiceReport,
  SiteAnswer,
  SitesApi,
  SiteVisit,
  VerificationApi,
} from "../../service/agent_api/mod.ts";
import type { LocalServices } from "../services/mod.ts";
import { crashReports } from "./crash_reports.ts";
import { askGatewayListener } from "./gateway_requests.ts";
import { programReports } from "./program_findings.ts";
import { UnsavedDataFindings } from "./unsaved_data_findings.ts";

/** The maximum wait for a new site of another node to be known here. That usually takes less than a second. */
const SITE_MS_MAX = 3 * SECOND;

/** Answers the questions with which a deploy ends. */
export class VerificationService implements VerificationApi {
  readonly #unsaved: UnsavedDataFindings;

  constructor(
    private readonly local: LocalServices,
    private readonly sites: Pick<SitesApi, "sites">,
    private readonly domains: Pick<DomainsApi, "publicNode">,
  ) {
    this.#unsaved = new UnsavedDataFindings(local.supervisor);
  }

  look(services: string[], withinMs: number): Promise<ServiceReport[]> {
    const deployed = [...new Set(services)].filter((service) => this.local.supervisor.deployed.get(service));
    return Promise.all(deployed.map((service) => this.#reportOn(service, withinMs)));
  }

  async visitSite(visit: SiteVisit): Promise<SiteAnswer> {
    const { host, path, listener } = visit;
    // Any other address could lead to the gateway's own routes, which trust this machine.
    if (!await holdsWithin(SITE_MS_MAX, () => this.#isSite(visit))) {
      throw new CellError("FAILED_PRECONDITION", "the gateway's node has not heard of this address yet");
    }
    const { visitGateway } = await import("./visit_gateway.ts");
    const request = { host: host.replace(/^\*/, "any"), path, isSecure: listener === "https" };
    for (const { address, port, sitesNeedToken } of await this.#placesOf(listener)) {
      using pass = sitesNeedToken && await this.#isInternalName(visit) ? await tokenForVisit(visit.service) : undefined;
      try {
        return await visitGateway({ ...request, address, port, token: pass?.token });
      } catch (error) {
        if (errorCode(error) !== "ECONNREFUSED") throw error;
      }
    }
    throw new CellError("FAILED_PRECONDITION", "the gateway does not listen at its port");
  }

  async #reportOn(service: string, withinMs: number): Promise<ServiceReport> {
    const { supervisor } = this.local;
    const current = () => this.local.instances().filter((one) => one.service === service && one.state !== "draining");
    const [programs, findings] = await Promise.all([
      programReports(current().filter(({ uptimeMs }) => uptimeMs !== null)),
      this.#unsaved.of([service], true),
    ]);
    const crashes = supervisor.core.instancesOf(service)
      .flatMap((view) => crashReports(supervisor, view, programs.get(formatInstanceId(view.id)), withinMs));
    const uptimesMs = current().flatMap(({ uptimeMs }) => uptimeMs ?? []);
    const port = programs.values().find((program) => program.port !== undefined)?.port;
    return {
      service,
      crashes,
      upMs: uptimesMs.length === 0 ? null : Math.min(...uptimesMs),
      findings,
      ...port && { port },
    };
  }

  async #isSite({ service, host, path }: SiteVisit): Promise<boolean> {
    return (await this.sites.sites()).some((site) =>
      site.service === service && site.path === path && [...site.hosts, `${service}.localhost`].includes(host)
    );
  }

  /** Whether the site has not published the host. At a published one, a token would reach the service. */
  async #isInternalName({ service, host }: SiteVisit): Promise<boolean> {
    return !(await this.sites.sites()).some((site) => site.service === service && site.hosts.includes(host));
  }

  /** The addresses at which a listener may be. The agent knows only the ports of the public ones. */
  async #placesOf(
    listener: SiteVisit["listener"],
  ): Promise<{ address: string; port: number; sitesNeedToken?: boolean }[]> {
    if (listener === "private") {
      const own = await askGatewayListener();
      return own === undefined ? [] : [{ ...own, address: own.host }];
    }
    const gateway = (await this.domains.publicNode())?.gateway;
    const port = listener === "https" ? gateway?.httpsPort : gateway?.httpPort;
    const own = Object.values(networkInterfaces()).flatMap((ofOne = []) => ofOne).filter(({ scopeid }) => !scopeid);
    return port
      ? [...new Set(["127.0.0.1", ...own.map(({ address }) => address)])].map((address) => ({ address, port }))
      : [];
  }
}

/** Makes the token with which a deploy requests a site's internal name. */
async function tokenForVisit(service: string): Promise<TemporaryToken> {
  const { temporaryToken } = await import("../../gateway/access/mod.ts");
  return temporaryToken({ name: "cell deploy", services: [service], observes: false }, MINUTE);
}

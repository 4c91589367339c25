import { CLUSTER_SERVICES, orElse, stageSuffix, tolerating } from "../../base/mod.ts";
import type { ExtensionType, Fleet } from "../../fleet/mod.ts";
import { isServiceName } from "../../host/home/mod.ts";
import { packageManifest } from "../../package/mod.ts";
import type { ServiceIdentity } from "../../service/people/mod.ts";

/**
 * A claim says whose a name was after a person's change. So the files of a removed service, and secrets that wait for a
 * first release, stay within that person's reach. It lapses with the next release that anybody else makes.
 */
const CLAIM: ExtensionType = { name: "access-claim", since: "0.5.0", version: 1, signers: "managers" };
/** The number of claims that a node keeps, so that people cannot use up the slots that grants need. */
export const CLAIMS_MAX = 200;

/** The questions that `Rights` asks about names. */
export type NameFacts = Pick<ServiceNames, "identityOf" | "isFree" | "isDeployed" | "pendingOf">;

/** The dependencies of `ServiceNames`. */
export interface ServiceNamesOptions {
  readonly fleet: Fleet;
  localServices(): string[];
  /** The package of this node's newest release of a service. */
  localPackage(service: string): string | undefined;
  waitingApp(service: string): string | undefined;
  /** Whether secrets wait for a name on this node, and an admin has changed them last. */
  hasAdminSecrets(service: string): boolean;
  /** Whether a name has a process in the cluster, or files or waiting secrets on this node. */
  hasTraces(service: string): boolean;
}

/** Finds out whose a name is, from the cluster's records and the packages. It takes no caller's word. */
export class ServiceNames {
  constructor(private readonly options: ServiceNamesOptions) {}

  /** The names that the cluster or this node has deployed. */
  all(): string[] {
    const { fleet: { view }, localServices } = this.options;
    const names = new Set([...view?.names() ?? [], ...localServices()]);
    return [...names].filter((name) => this.isDeployed(name)).sort();
  }

  isDeployed(service: string): boolean {
    return this.#packageOf(service) !== undefined;
  }

  /** The deployed services that the end of an unfinished deploy of APP or APP/STAGE would record as its own. */
  pendingOf(stagedApp: string): string[] {
    const members = this.options.fleet.view?.apps().members() ?? [];
    return members.filter(({ app, isPending, isKept }) => app === stagedApp && isPending && isKept)
      .map(({ service }) => service);
  }

  /** Undefined for a built-in service, and for a name that nobody has. */
  identityOf(service: string): ServiceIdentity | undefined {
    if (!isUserName(service)) return undefined;
    const { fleet: { view }, waitingApp, hasAdminSecrets } = this.options;
    const sha256 = this.#packageOf(service);
    const manifest = sha256 === undefined ? undefined : orElse(() => packageManifest(sha256), undefined);
    if (manifest !== undefined) return { service, app: manifest.app?.name, stage: manifest.stage?.name };
    const isReleased = sha256 !== undefined || this.#isOwnElsewhere(service);
    const waiting = isReleased ? undefined : waitingApp(service);
    // An admin's secrets end every reservation. Only the application that they were set for gets them.
    if (waiting !== undefined || (!isReleased && hasAdminSecrets(service))) {
      return { ...identityIn(waiting ?? "", service), stage: stageSuffix(service) };
    }
    const record = view?.apps().latest(service);
    // A deploy that began while the name was free says nothing about a release that somebody else has made since.
    const proved = record?.isPending && record.release === 0 ? undefined : record?.app;
    const recorded = isReleased ? proved : record?.app;
    if (recorded !== undefined) return identityIn(recorded, service);
    const claimed = this.#claimOf(service);
    if (claimed !== undefined || this.isFree(service)) return claimed;
    return { service, app: undefined, stage: view?.plan(service)?.size.isStaged ? stageSuffix(service) : undefined };
  }

  /** Whether a new service of this name would replace and inherit nothing. */
  isFree(service: string): boolean {
    const { fleet: { view }, hasTraces } = this.options;
    return isUserName(service) && !this.isDeployed(service) && !view?.isHeldAnywhere(service) &&
      view?.apps().latest(service) === undefined && !hasTraces(service);
  }

  /** Records whose a name is, for its present release. */
  claim({ service, app = "", stage }: ServiceIdentity): void {
    const { view } = this.options.fleet;
    if (view === undefined) return;
    const others = view.extensions.read(CLAIM).filter(({ writer, body }) =>
      writer === view.self.id && body.key !== service
    );
    for (const { body } of others.slice(0, 1 - CLAIMS_MAX)) view.extensions.write(CLAIM, body.key, new Uint8Array());
    const text = `${this.#versionOf(service)} ${stage === undefined ? app : `${app}/${stage}`}`;
    tolerating(["RESOURCE_EXHAUSTED"], () => view.extensions.write(CLAIM, service, Buffer.from(text)));
  }

  #claimOf(service: string): ServiceIdentity | undefined {
    // The owner may have deployed a node's own service since, which has no version.
    const { fleet, localPackage } = this.options;
    const isOwn = localPackage(service) !== undefined || this.#isOwnElsewhere(service);
    if (isOwn && fleet.current(service) === undefined) return undefined;
    const claim = fleet.view?.extensions.read(CLAIM).findLast(({ body }) => body.key === service);
    const [version, app] = new TextDecoder().decode(claim?.body.payload).split(" ");
    return app !== undefined && version === this.#versionOf(service) ? identityIn(app, service) : undefined;
  }

  #isOwnElsewhere(service: string): boolean {
    return this.options.fleet.view?.deployedElsewhere().some((one) => one.service === service) === true;
  }

  #versionOf(service: string): string {
    return this.options.fleet.view?.codeOf(service)?.id ?? "none";
  }

  #packageOf(service: string): string | undefined {
    return this.options.fleet.view?.codeOf(service)?.releases[0]?.package ?? this.options.localPackage(service);
  }
}

/** The identity of a service of the application APP or APP/STAGE. */
export function identityIn(stagedApp: string, service: string): ServiceIdentity {
  const [app, stage] = stagedApp.split("/");
  return { service, app: app || undefined, stage };
}

function isUserName(service: string): boolean {
  return isServiceName(service) && !CLUSTER_SERVICES.includes(service);
}

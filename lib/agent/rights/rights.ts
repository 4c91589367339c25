import { orElse, plainName, stagedName, stageSuffix } from "../../base/mod.ts";
import { packageManifest, roleOf } from "../../package/mod.ts";
import type { DeployRequest, Grant } from "../../service/agent_api/mod.ts";
import { coversService, coversStage, type Person, type ServiceIdentity } from "../../service/people/mod.ts";
import { identityIn, type NameFacts } from "./service_names.ts";

/** Answers where one grant holds. It remembers its answers, so it is made anew for each decision. */
export class Rights implements Person {
  readonly #owned = new Map<string, boolean>();

  constructor(readonly grant: Grant, private readonly names: NameFacts) {}

  owns(service: string): boolean {
    return this.#owned.getOrInsertComputed(service, () => {
      const identity = this.names.identityOf(service);
      return identity !== undefined && coversService(this.grant, identity);
    });
  }

  /** Whether the service is the person's, or could become so. The names of another's stages are not free. */
  reaches(service: string): boolean {
    if (this.owns(service)) return true;
    const stage = stageSuffix(service);
    return this.names.isFree(service) && coversStage(this.grant, stage) && this.describes(plainName(service, stage));
  }

  /** Whether the person may read a service's types. A stage is built against those of its production. */
  describes(service: string): boolean {
    const identity = this.names.identityOf(service);
    return identity === undefined ? this.names.isFree(service) : coversService({ ...this.grant, stages: [] }, identity);
  }

  /** Whether the grant holds for APP or APP/STAGE, and `services` may belong to it. */
  hasApp(stagedApp: string, services: readonly string[] = []): boolean {
    const { app = "", stage } = identityIn(stagedApp, "");
    return this.grant.apps.includes(app) && coversStage(this.grant, stage) &&
      services.every((service) => stagedName(service, stage) === service && this.reaches(service));
  }

  /** Whether the services of APP/STAGE may get production's data. A key for stages needs an admin's `dataFrom` for that. */
  mayCopyProduction(stagedApp: string, services: readonly string[]): boolean {
    const { stages, dataFrom } = this.grant;
    const { stage } = identityIn(stagedApp, "");
    return (stages.length === 0 || dataFrom === "production") && this.hasApp(stagedApp, services) &&
      services.every((service) => this.describes(plainName(service, stage)));
  }

  /** Whether the person may record `deployed`, and the services of an unfinished deploy, as an application's for good. */
  mayRecord(stagedApp: string, deployed: readonly string[]): boolean {
    return this.hasApp(stagedApp, deployed) &&
      [...deployed, ...this.names.pendingOf(stagedApp)].every((one) => this.names.isDeployed(one) && this.owns(one));
  }

  /** Whether a stored package is the code of one of the person's services. */
  hasPackage(sha256: string): boolean {
    const manifest = orElse(() => packageManifest(sha256), undefined);
    if (manifest === undefined || roleOf(sha256) !== undefined) return false;
    const { service, app, stage } = manifest;
    return coversService(this.grant, { service, app: app?.name, stage: stage?.name });
  }

  /** Whether the release would be the person's, and would move its service into nobody else's application. */
  mayRelease(request: DeployRequest): boolean {
    if (!this.reaches(request.service) || !this.hasPackage(request.package)) return false;
    const identity = identityOfRelease(request);
    const { service, app, stage } = identity;
    return (app === undefined || this.mayJoin(service, app)) && stagedName(service, stage) === service &&
      coversService(this.grant, identity);
  }

  /** Whether the person may put a service into an application: one of the grant's, or the one that it is in. */
  mayJoin(service: string, app: string): boolean {
    return this.grant.apps.includes(app) || app === this.names.identityOf(service)?.app;
  }

  /** The application and the stage of a name that the person reaches. */
  identityOf(service: string): ServiceIdentity {
    return this.names.identityOf(service) ?? { service, app: this.grant.apps[0], stage: stageSuffix(service) };
  }
}

/** The application and the stage that a release's own manifest names. */
export function identityOfRelease({ service, package: sha256 }: DeployRequest): ServiceIdentity {
  const { app, stage } = packageManifest(sha256);
  return { service, app: app?.name, stage: stage?.name };
}

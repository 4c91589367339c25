import { CellError, compareText, fullName, orElse } from "../../../base/mod.ts";
import { type AppJournal, deployedSettings, type Signed } from "../../../fleet/mod.ts";
import type { Cluster } from "../../../cluster/mod.ts";
import { assertUserServiceName } from "../../../host/home/mod.ts";
import { packageManifest, programSettings } from "../../../package/mod.ts";
import { outsideCalls } from "../../../rpc/mod.ts";
import type { AppMember, AppsApi, KeepAnswer, PackagedApp, ServiceImports } from "../../../service/agent_api/mod.ts";
import type { DataLeases } from "../../copies/mod.ts";
import type { LocalServices } from "../../services/mod.ts";
import { AppLeases, holdLock, type LeaseClaim } from "./app_locks.ts";
import type { SecretsParts } from "../secrets/secrets_service.ts";
import { deleteStageData, stageData } from "./stage_data.ts";

/** An application lock is a lease on this node and on this many nodes with the lowest ids. */
const LOCK_NODES_MAX = 8;
const APP_NAME = /^[a-z0-9-]{1,63}(?:\/[a-z0-9-]{1,40})?$/;
const STEP_MAX = 0xffff;

/** Answers the agent's methods for applications. */
export class AppsService implements AppsApi {
  readonly #leases = new AppLeases(() => performance.now());

  constructor(
    private readonly local: LocalServices,
    private readonly cluster: Cluster,
    private readonly parts: SecretsParts & { readonly leases: DataLeases },
  ) {
    cluster.answer({
      leaseApp: ({ node }, app, token, isWanted) =>
        this.#leases.claim(app, token, parts.fleet.nodes().find(({ id }) => id === node)?.name ?? node, isWanted),
    });
  }

  async appMembers(): Promise<AppMember[]> {
    const view = (await this.parts.fleet.informed())?.view;
    await view?.syncApps();
    return view?.apps().members() ?? [];
  }

  packagedApps(services?: string[]): Promise<PackagedApp[]> {
    const asked = this.local.store.services().filter(({ name }) => services?.includes(name) ?? true);
    return Promise.resolve(asked.flatMap(({ name: service, releases }) => {
      // The worker of a damaged package reports it.
      const { app, stage } = orElse(() => packageManifest(releases.at(-1)!.package), undefined) ?? {};
      if (app === undefined) return [];
      return [{ service, app: stage ? `${app.name}/${stage.name}` : app.name, hasPrefix: app.prefixed.length > 0 }];
    }));
  }

  waitingApp(service: string): Promise<string | null> {
    assertUserServiceName(service);
    return Promise.resolve(this.parts.artifacts.waitingApp(service) ?? null);
  }

  setWaitingApp(service: string, app: string): Promise<void> {
    assertNames(app, [service]);
    return Promise.resolve(this.parts.artifacts.manager.settings.setWaitingApp(service, app));
  }

  async *lockApp(app: string, heartbeats: AsyncIterable<boolean>): AsyncGenerator<string | null, void, void> {
    assertNames(app, []);
    await this.parts.fleet.opened(`locking ${app}`);
    const token = crypto.randomUUID();
    yield* holdLock(() => this.#leaseClaims(app, token), heartbeats, () => performance.now());
  }

  async beginAppStep(app: string, step: number, services: string[]): Promise<void> {
    if (!Number.isInteger(step) || step < 0 || step > STEP_MAX) {
      throw new CellError("INVALID_ARGUMENT", `expected a step from 0 to ${STEP_MAX}, found ${step}`);
    }
    await this.#record(app, services, (journal) => journal.begin(app, step, services, Date.now()));
  }

  finishAppDeploy(app: string, services: string[]): Promise<void> {
    return this.#record(app, services, (journal) => journal.finish(app, services, Date.now()));
  }

  cancelAppDeploy(app: string, services: string[]): Promise<void> {
    return this.#record(app, services, (journal) => journal.cancel(app, services));
  }

  async restoreAppMember(app: string, service: string): Promise<KeepAnswer | null> {
    assertNames(app, [service]);
    const { fleet, editor, artifacts } = this.parts;
    const { view } = await fleet.opened(`restoring ${service}`);
    const record = view.apps().latest(service);
    if (record?.app !== app) throw new CellError("NOT_FOUND", `restoring ${service}: ${app} has not deployed it`);
    const { release, sizing, isPending } = record;
    if (release > 0) {
      // A pending deploy has failed, and perhaps because of a new protection.
      const restored = sizing ? deployedSettings(sizing) : {};
      return await editor.rollback(service, release, { restored, isExact: isPending });
    }
    if (!isPending) await editor.resize(service, () => ({ isStopped: true }));
    else if (view.services.current(service) !== undefined) {
      await editor.withdraw(service, () => artifacts.manager.settings.waitAgain(service, fleet.current(service)));
      await this.setWaitingApp(service, app);
    }
    return null;
  }

  stageData(stage: string): Promise<string[]> {
    return stageData(this.local, this.parts.fleet, stage);
  }

  deleteStageData(service: string): Promise<void> {
    return deleteStageData(this.local, this.parts, service);
  }

  async serviceImports(): Promise<ServiceImports[]> {
    const { fleet, artifacts } = this.parts;
    const kept = (await fleet.informed())?.view.names().flatMap((name) => fleet.current(name) ?? []) ?? [];
    // Ignore failed downloads. The caller reports any running service that is missing from the result.
    await Promise.allSettled(kept.map((release) => artifacts.obtain({ ...release, settings: undefined })));
    const stored = this.local.store.services()
      .flatMap(({ name, releases }) => releases.map((release) => ({ service: name, package: release.package })));
    const byHand = stored.filter(({ service }) => fleet.current(service) === undefined);
    return [...kept, ...byHand].flatMap(({ service, package: sha256 }) => {
      const current = packageImports(sha256);
      if (current === undefined) return [];
      const beside = fleet.current(service) === undefined ? [] : stored
        .filter((one) => one.service === service && one.package !== sha256)
        .flatMap((one) => packageImports(one.package) ?? []);
      return [{ service, ...current, ...beside.length > 0 && { beside } }];
    });
  }

  async #record(app: string, services: string[], draft: (journal: AppJournal) => Signed[]): Promise<void> {
    assertNames(app, services);
    const { view } = await this.parts.fleet.opened(`deploying ${app}`);
    await view.recordApps(draft);
  }

  #leaseClaims(app: string, token: string): LeaseClaim[] {
    const { fleet } = this.parts;
    const self = fleet.view?.self.id;
    const live = fleet.nodes().filter(({ isLive }) => isLive).map(({ id }) => id).sort(compareText);
    return live.filter((id, index) => index < LOCK_NODES_MAX || id === self).map((id) => async (isWanted) => {
      if (id === self) return this.#leases.claim(app, token, this.cluster.name, isWanted);
      // Ask the node outside the command's RPC call, because the leases must still be released after that call was
      // cancelled.
      const ask = async () => await this.cluster.network?.remoteNodes.agentOf(id).leaseApp(app, token, isWanted) ?? "";
      // Skip a node that is unreachable or does not accept this node as a manager.
      return await outsideCalls(ask).catch(() => "");
    });
  }
}

function assertNames(app: string, services: readonly string[]): void {
  for (const service of services) assertUserServiceName(service);
  if (APP_NAME.test(app)) return;
  throw new CellError("INVALID_ARGUMENT", `expected APP or APP/STAGE, found ${JSON.stringify(app.slice(0, 120))}`);
}

/** The dependencies of a package on other services; undefined if this node cannot read the package. */
function packageImports(sha256: string): Required<Pick<ServiceImports, "imports" | "species">> | undefined {
  const manifest = orElse(() => packageManifest(sha256), undefined);
  if (manifest === undefined) return undefined;
  const used = programSettings(manifest).uses.map((name) => [name, ["[cell.tcp]"]] as const);
  const imports = new Map<string, string[]>();
  for (const [name, names] of [...Object.entries(manifest.remoteImports), ...used]) {
    const callee = fullName(name, manifest);
    imports.set(callee, [...imports.get(callee) ?? [], ...names]);
  }
  const species = Object.entries(manifest.imports)
    .map(([name, schema]) => [fullName(name, manifest), schema.species] as const);
  return { imports: Object.fromEntries(imports), species: Object.fromEntries(species) };
}

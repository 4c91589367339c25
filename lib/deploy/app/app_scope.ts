import { relative } from "node:path";
import { type AppNames, plainName, prefixedName, type Stage } from "../../base/mod.ts";
import { appVariables, currentStage, stageVariables } from "../../host/home/mod.ts";
import { appAround, readApp } from "../../project/app/mod.ts";
import { type BuildOptions, type ServiceConfig, serviceIdentity } from "../../package/mod.ts";
import type { AppMember } from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import type { Release } from "../model/mod.ts";
import { stageOfApp, stageOfSource } from "../stage/mod.ts";

/** A service of an application, in production or in a stage. */
export interface ScopedService {
  /** The service's name in the cluster. */
  readonly service: string;
  /** The name that code imports. */
  readonly name: string;
  readonly folder: string;
  readonly config: ServiceConfig;
  readonly stage: BuildOptions["stage"];
}

/** An application in production, or in one stage. */
export interface AppScope {
  /** The application's name in the cluster: APP or APP/STAGE. */
  readonly app: string;
  readonly names: AppNames;
  /** See `App.isNamed`. */
  readonly isNamed: boolean;
  readonly stage: Stage | undefined;
  /** The services in this scope. For a stage, this excludes the services shared with production. */
  readonly services: readonly ScopedService[];
  /** The services of the folder that this stage shares with production. */
  readonly shared: readonly Pick<ScopedService, "service" | "config">[];
}

/** The name under which the cluster knows an application in the command's stage. */
export function scopedName(app: string): string {
  return [app, currentStage() ?? []].flat().join("/");
}

/**
 * Reads the application at `path` for the stage that `--stage` or CELL_STAGE selects. Also records in `process.env`
 * which services that stage shares with production, and which have a prefix.
 */
export function enterApp(path: string): AppScope {
  const app = readApp(path);
  const stageName = currentStage();
  const stage = stageName === undefined ? undefined : stageOfApp(app, stageName);
  const names = {
    name: app.name,
    prefixed: app.prefixed,
    generatedSecrets: app.generatedSecrets,
    network: app.network,
  };
  Object.assign(process.env, stageVariables(stage), appVariables(names));
  const services = app.services.filter(({ name }) => !stage || !app.shared.includes(name)).map(({ name, folder }) => {
    const own = stage && stageOfApp(app, stage.name, name);
    const { name: service, config } = serviceIdentity(folder, prefixedName(name, names), own);
    return { service, name, folder, config, stage: own };
  });
  const shared = app.services.filter(({ name }) => stage && app.shared.includes(name))
    .map(({ name, config }) => ({ service: prefixedName(name, names), config }));
  return { app: scopedName(app.name), names, isNamed: app.isNamed, stage, services, shared };
}

/** Completes the release of a single source with its stage, the application around it, and that application's prefix. */
export function scopedRelease(release: Release): Release {
  const { source, name } = release;
  const stage = stageOfSource(source);
  if (typeof source !== "string") return release;
  const app = appAround(source);
  if (!app?.prefixed.length) return { ...release, stage, app };
  const short = plainName(serviceIdentity(source, name).name, stage?.name);
  return { ...release, stage, app, name: prefixedName(short, app) };
}

/** The services that deploys of the whole application `app` have recorded. */
export async function membersOf(agent: AgentClient, app: string): Promise<AppMember[]> {
  return (await agent.appMembers()).filter((member) => member.app === app);
}

/** Returns the names of the members that the cluster still keeps. */
export function deployedMembers(members: readonly AppMember[]): string[] {
  return members.filter(({ isKept }) => isKept).map(({ service }) => service);
}

/** Returns a service's folder as messages name it. */
export function shownPath(folder: string): string {
  return relative(process.cwd(), folder) || ".";
}

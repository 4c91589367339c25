import { relative } from "node:path";
import { CellError, type Stage } from "../../base/mod.ts";
import { currentStage, stageVariables } from "../../host/home/mod.ts";
import { readApp } from "../../project/app/mod.ts";
import { type BuildOptions, type ServiceConfig, serviceIdentity } from "../../project/package/mod.ts";
import type { AppMember } from "../../service/agent_api/mod.ts";
import { type AgentClient, unlessTooOld } from "../../service/agent_client/mod.ts";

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
  readonly stage: Stage | undefined;
  /** The services in this scope. For a stage, this excludes the services shared with production. */
  readonly services: readonly ScopedService[];
}

/** The name under which the cluster knows an application in the command's stage. */
export function scopedName(app: string): string {
  return [app, currentStage() ?? []].flat().join("/");
}

/**
 * Reads the application at `path` for the stage that `--stage` or CELL_STAGE selects. Also records in `process.env`
 * which services that stage shares with production.
 */
export function enterApp(path: string): AppScope {
  const app = readApp(path);
  const stageName = currentStage();
  const stage = stageName === undefined ? undefined : { name: stageName, shared: app.shared };
  Object.assign(process.env, stageVariables(stage));
  const services = app.services.filter(({ name }) => !stage?.shared.includes(name)).map(({ name, folder }) => {
    const own = stage && { ...stage, overrides: app.stages[stage.name]?.[name] };
    const { name: service, config } = serviceIdentity(folder, name, own);
    return { service, name, folder, config, stage: own };
  });
  return { app: scopedName(app.name), stage, services };
}

/** The services that `app` has deployed. Throws ALREADY_EXISTS if one of `wanted` belongs to another application. */
export async function membersOf(
  agent: AgentClient,
  app: string,
  wanted: readonly Pick<ScopedService, "service">[] = [],
): Promise<AppMember[]> {
  const members = await unlessTooOld(agent.appMembers());
  if (members === undefined) {
    const advice = "Install this binary there, then: cell restart nucleus";
    const { node } = await agent.status();
    throw new CellError("FAILED_PRECONDITION", `the agent of ${node} is too old for applications. ${advice}`);
  }
  const taken = members.filter((one) =>
    one.app !== app && one.isKept && wanted.some(({ service }) => service === one.service)
  );
  if (taken.length === 0) return members.filter((member) => member.app === app);
  const why = taken.map((one) => `${one.service} belongs to the application ${one.app}`).join("; ");
  throw new CellError(
    "ALREADY_EXISTS",
    `deploying ${app}: ${why}. Give yours another [cell] name, and use that name in the cell: imports and uses of its callers`,
  );
}

/** Returns the names of the members that the cluster still keeps. */
export function deployedMembers(members: readonly AppMember[]): string[] {
  return members.filter(({ isKept }) => isKept).map(({ service }) => service);
}

/** Returns a service's folder as messages name it. */
export function shownPath(folder: string): string {
  return relative(process.cwd(), folder) || ".";
}

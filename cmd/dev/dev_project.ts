import { type AppNames, CellError, toCellError, tolerating } from "../../lib/base/mod.ts";
import {
  appAround,
  findPlainServices,
  findServiceFolders,
  isAppFolder,
  readApp,
  servicesDirectlyIn,
} from "../../lib/project/app/mod.ts";
import { configFile, type ServiceIdentity, serviceIdentity, sourceFolder } from "../../lib/package/mod.ts";
import { assertTrusted } from "./dev_variables.ts";

/** The settings of the application that concern its services. Empty outside of an application. */
export type DevApp = Pick<AppNames, "generatedSecrets" | "network">;

/** The services of a project whose `cell.toml` can be read, and the errors of the others. */
export interface DevProject {
  readonly services: readonly ServiceIdentity[];
  /** Undefined if the application cannot be read. */
  readonly app: DevApp | undefined;
  /** The configuration errors, by the folder of the service or application. */
  readonly problems: ReadonlyMap<string, string>;
}

/** The contents of the folder that `cell dev` runs. "services" are folders of services without an application. */
export type ProjectKind = "application" | "services" | "service";

/** Returns what a folder contains. */
export function projectKind(root: string): ProjectKind {
  return isAppFolder(root) ? "application" : findPlainServices(root).length > 0 ? "services" : "service";
}

/** Reads the services of a project. One faulty `cell.toml` does not hide the other services. */
export function readDevProject(root: string, kind: ProjectKind): DevProject {
  const services: ServiceIdentity[] = [];
  const problems = new Map<string, string>();
  const attempt = (folder: string, read: () => void): void => {
    try {
      read();
    } catch (error) {
      problems.set(folder, toCellError(error).message);
    }
  };
  attempt(root, () => {
    for (const folder of foldersOf(root, kind)) {
      attempt(folder, () => {
        assertTrusted(configFile(folder), root);
        const service = serviceIdentity(folder, undefined);
        // This throws if the folder is missing.
        sourceFolder(service);
        services.push(service);
      });
    }
    if (kind === "application" && problems.size === 0) readApp(root);
  });
  const app = tolerating(CellError, () => appAround(root) ?? {});
  return { services, app, problems };
}

function foldersOf(root: string, kind: ProjectKind): string[] {
  if (kind === "service") return [root];
  // A folder of services can become an application while `cell dev` runs.
  return kind === "application" ? findServiceFolders(root) : servicesDirectlyIn(root);
}

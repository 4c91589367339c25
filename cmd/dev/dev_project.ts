import { type AppNames, CellError, toCellError, tolerating } from "../../lib/base/mod.ts";
import { appAround, findServiceFolders, readApp } from "../../lib/project/app/mod.ts";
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

/** Reads an application, or the folder of one service. One faulty `cell.toml` does not hide the other services. */
export function readDevProject(root: string, isApp: boolean): DevProject {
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
    for (const folder of isApp ? findServiceFolders(root) : [root]) {
      attempt(folder, () => {
        assertTrusted(configFile(folder), root);
        const service = serviceIdentity(folder, undefined);
        // This throws if the folder is missing.
        sourceFolder(service);
        services.push(service);
      });
    }
    if (isApp && problems.size === 0) readApp(root);
  });
  const app = tolerating(CellError, () => appAround(root) ?? {});
  return { services, app, problems };
}

import { toCellError } from "../../lib/base/mod.ts";
import { findServiceFolders, readApp } from "../../lib/project/app/mod.ts";
import { configFile, type ServiceIdentity, serviceIdentity } from "../../lib/project/package/mod.ts";
import { assertTrusted } from "./dev_variables.ts";

/** The services of a project whose `cell.toml` can be read, and the errors of the others. */
export interface DevProject {
  readonly services: readonly ServiceIdentity[];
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
        services.push(serviceIdentity(folder, undefined));
      });
    }
    if (isApp && problems.size === 0) readApp(root);
  });
  return { services, problems };
}

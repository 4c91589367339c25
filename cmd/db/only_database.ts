import { CellError, nameList, UsageError } from "../../lib/base/mod.ts";
import { appFolderAround } from "../../lib/project/app/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { servicesOfApp } from "../options/app_services.ts";

/**
 * Returns the only database among the deployed services of the application around this folder. With "or SQLite", a
 * service with files counts if there is no server. Throws UsageError for several, and NOT_FOUND for none.
 */
export async function onlyDatabase(wanted: "postgres" | "servers" | "or SQLite"): Promise<string> {
  const folder = appFolderAround(".");
  if (folder === undefined) throw new UsageError("name the database's service, or go to the application's folder");
  await using agent = await connectToAgent();
  const servers: string[] = [];
  const withFiles: string[] = [];
  for (const service of await servicesOfApp(folder)) {
    const { server } = await agent.database(service);
    if (server !== null && (wanted !== "postgres" || server === wanted)) servers.push(service);
    else if (wanted === "or SQLite") {
      const kept = await agent.kept(service);
      if (kept?.copies !== undefined || kept?.holders.some(({ hasData }) => hasData)) withFiles.push(service);
    }
  }
  const found = servers.length > 0 ? servers : withFiles;
  if (found.length > 1) throw new UsageError(`name one of the databases: ${nameList(found)}`);
  if (found.length === 1) return found[0]!;
  const what = { postgres: "PostgreSQL", servers: "database server", "or SQLite": "database" }[wanted];
  throw new CellError("NOT_FOUND", `this application has deployed no ${what}`);
}

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { POSTGRES_OPTIONS } from "../../../lib/package/databases/mod.ts";
import { postgresService } from "../../../test/data/databases/postgres_service.ts";
import type { CaseContext } from "../../harness/mod.ts";
import type { DataCluster } from "./data_cluster.ts";

/** The words before a command of PostgreSQL, which refuses to run as root. */
export const AS_USER: readonly string[] = ["unshare", "--map-user=65534", "--map-group=65534"];

/** Deploys the machine's PostgreSQL as `pg`, with the options of `cell add`. */
export async function deployPostgres({ resources }: CaseContext, cluster: DataCluster): Promise<void> {
  const folder = resources.temporaryDirectory();
  const files = postgresService();
  const script = files["start.sh"].replace(/(?:initdb|postgres) -D/g, `${AS_USER.join(" ")} $&`)
    .replace("postgres -D", `postgres ${POSTGRES_OPTIONS.join(" ")} -D`);
  writeFileSync(join(folder, "start.sh"), script);
  writeFileSync(join(folder, "cell.toml"), `${files["cell.toml"]}[cell.capsid]\nsandbox = "off"\n`);
  await cluster.homes[0]!.cell("deploy", folder, "--name", "pg");
}

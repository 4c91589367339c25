/** Compares a service's new `cell.toml` with the variables and secrets that it has on the nodes. */
import type { ServiceConfig } from "../../package/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { VARIABLE_PREFIX } from "./change_summary.ts";

/** A service whose `cell.toml` has got the variables that lead to a database. */
export interface NewlyConnected {
  readonly deployedName: string;
  /** The path of the `cell.toml`. */
  readonly file: string;
  readonly config: ServiceConfig;
  readonly variables: readonly string[];
}

/**
 * Names the settings that the next deploy of the application drops, and the secrets that hide the new variables. Returns
 * undefined if the cluster does not know the service. `database` is the cluster's name of the database's service.
 */
export async function nodeVariableWarnings(
  agent: AgentClient,
  { deployedName: service, file, config, variables: added }: NewlyConnected,
  database: string,
): Promise<string[] | undefined> {
  const kept = await agent.kept(service);
  const sha256 = kept?.releases.find(({ number }) => number === kept.release)?.package;
  // A preview of the same code without variables would remove each of them.
  const preview = sha256 && await agent.previewKeep({ service, package: sha256, mode: "swap", env: {} });
  const keys = preview ? preview.changes.map(({ key }) => key) : [];
  const secrets = (await agent.secrets(service)).map(({ name }) => name);
  if (kept === null && secrets.length === 0) return undefined;
  const hidden = added.filter((name) => secrets.includes(name));
  const isDatabaseNew = await agent.kept(database) === null;
  const replaced = added.filter((name) =>
    isDatabaseNew && keys.includes(VARIABLE_PREFIX + name) && !hidden.includes(name)
  );
  const where = config.cluster?.where === undefined ? kept?.where ?? [] : [];
  const conditions = where.join(",");
  return [
    where.length > 0 &&
    `the next deploy drops --where ${conditions} of ${service}. To keep it, write it below [cell.cluster] in ${file}`,
    ...replaced.map((name) =>
      `${service} has its own ${name}. The next deploy replaces it with that of the new, empty database. ` +
      `To keep the old one until the rows are copied, make it a secret: cell secret set ${service} ${name}`
    ),
    ...hidden.map((name) =>
      `the secret ${name} of ${service} hides the new one. ` +
      `To switch to the new, empty database after the deploy: cell secret rm ${service} ${name}`
    ),
  ].filter((line) => line !== false);
}

import { type AppNames, CellError, nameList } from "../../base/mod.ts";
import type { ServiceLinks } from "../../project/app/mod.ts";
import { BACKUP_KEY_SECRET } from "../../package/mod.ts";
import { deployedMembers } from "../app/mod.ts";
import { callersOf, removalWarnings } from "../consequences/mod.ts";
import { type Context, report } from "../model/mod.ts";
import { generatedSecretsOf } from "../secrets/mod.ts";
import type { Draft } from "./draft.ts";
import { otherName } from "./prefix_checks.ts";

/** Throws FAILED_PRECONDITION if `--prune` would remove a service that is still needed, and warns of what it deletes. */
export async function checkPruning(context: Context, draft: Draft): Promise<void> {
  const { app, owner, packages, options: { prune, force } } = draft;
  if (app === undefined || owner === undefined || !prune) return;
  if (!force) assertSameApp(app.name, owner, app.links, deployedMembers(app.members));
  for (const service of app.order.left) {
    const siblings = app.links.filter(({ calls }) => calls.includes(service)).map(({ name }) => name);
    await assertPrunable(context, service, force ? [] : [...siblings, ...callersOf(service, await app.outside())]);
    // The deploy copies a generated secret to the services that list it, as after a renaming.
    const copied = packages.flatMap(({ config }) => generatedSecretsOf(owner, config));
    const lost = (await context.agent.secretsLostWith(service, [...app.order.left]))
      .filter((name) => !copied.includes(name));
    if (lost.length === 0) continue;
    throw new CellError(
      "FAILED_PRECONDITION",
      `--prune: only ${service} has the generated ${nameList(lost)}, on which data may depend. Nothing was changed. ` +
        `cell rm ${service} keeps such secrets for a later deploy`,
    );
  }
}

/**
 * Guards `--prune` against two unrelated applications with the same name. Throws FAILED_PRECONDITION if the local
 * `services` share no service name and no HTTP host with the `deployed` ones.
 */
function assertSameApp(
  app: string,
  owner: AppNames,
  services: readonly ServiceLinks[],
  deployed: readonly string[],
): void {
  const related = services.flatMap(({ name, hostOwners = [] }) => [name, otherName(name, owner), ...hostOwners]);
  if (deployed.length === 0 || related.some((name) => deployed.includes(name))) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `--prune would remove every service that ${app} has so far: ${nameList(deployed)}. Nothing was changed. ` +
      "If this is another project, give it another [app] name. --force removes them anyway",
  );
}

/**
 * Warns of what is lost by removing a service. Throws FAILED_PRECONDITION if the service has `callers` or a backup key.
 */
async function assertPrunable(context: Context, service: string, callers: readonly string[]): Promise<void> {
  const refusal = (why: string, advice: string) =>
    new CellError("FAILED_PRECONDITION", `--prune: ${service} ${why}. Nothing was changed. ${advice}`);
  if (callers.length > 0) throw refusal(`is still called by ${nameList(callers)}`, "--force removes it anyway");
  const secrets = (await context.agent.secrets(service)).map(({ name }) => name);
  if (secrets.includes(BACKUP_KEY_SECRET)) {
    throw refusal("has the key of a backup", `If you have a copy of that key: cell rm ${service}`);
  }
  if (secrets.length > 0) {
    report(context, "secrets-deleted", service, `--prune deletes the secrets of ${service}: ${secrets.join(", ")}`);
  }
  report(context, "events-waiting", service, await removalWarnings(context, service));
}

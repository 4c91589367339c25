import { CellError, nameList, plainName } from "../../base/mod.ts";
import { currentStage } from "../../host/home/mod.ts";
import { dataSettings, type ServiceConfig } from "../../package/mod.ts";
import type { SecretHolder } from "../../service/agent_api/mod.ts";
import { type AppScope, deployedMembers, membersOf } from "../app/mod.ts";
import { type Context, type DeployOptions, report, type Step } from "../model/mod.ts";
import { chooseOrigin, heldProblem, type Origin, type ServiceFacts } from "./choose_origin.ts";
import { findRetained } from "./retain_secrets.ts";
import { serviceFacts } from "./service_facts.ts";

/** Returns the generated secrets of an application that a service lists. */
export function generatedSecretsOf(app: AppScope["names"] | undefined, { secrets = [] }: ServiceConfig): string[] {
  return [...new Set(secrets)].filter((name) => app?.generatedSecrets?.includes(name));
}

/**
 * Returns the step that gives the `deployed` services their generated secrets, unless they have all. Throws
 * FAILED_PRECONDITION for a secret that has no origin.
 */
export async function planSecrets(
  context: Context,
  scope: AppScope,
  deployed: readonly { readonly service: string; readonly config: ServiceConfig }[],
  { variables, dryRun, on }: DeployOptions,
): Promise<Step[]> {
  const { agent } = context;
  const { generatedSecrets = [] } = scope.names;
  const isDeployed = (service: string): boolean => deployed.some((one) => one.service === service);
  const configs = new Map([...scope.services, ...deployed].map(({ service, config }) => [service, config]));
  const members = await membersOf(agent, scope.app);
  const own = [...configs].map(([service, config]): SecretHolder => ({
    service,
    names: generatedSecretsOf(scope.names, config),
    env: { ...config.env, ...isDeployed(service) && variables },
    backup: null,
  }));
  // A service that has left the folder may only have been renamed.
  const left = deployedMembers(members).filter((service) => !configs.has(service))
    .map((service): SecretHolder => ({ service, names: [...generatedSecrets], env: {}, backup: null }));
  const found = await agent.findSecrets([...own, ...left]);
  const held = new Map(found.held.map((secret) => [secret.name, secret]));
  const lacksOf = ({ service, names }: SecretHolder): string[] =>
    isDeployed(service) ? names.filter((name) => !held.get(name)?.services.includes(service)) : [];
  const lacking = [...new Set(own.flatMap(lacksOf))];
  for (const secret of found.held.filter(({ name, value }) => !lacking.includes(name) && value !== "unreadable")) {
    const why = heldProblem(secret);
    if (why !== undefined) report(context, "generated-secret-unfit", undefined, `the secret ${secret.name}: ${why}`);
  }
  if (lacking.length === 0) return [];

  const needsBackups = lacking.some((name) => !held.has(name));
  const holders = own.map((one) => ({
    ...one,
    backup: needsBackups ? dataSettings(configs.get(one.service)!)?.backup ?? null : null,
  }));
  const facts = [
    ...await serviceFacts(agent, scope, holders, members),
    ...scope.shared.map(({ service, config }): ServiceFacts => (
      { service, names: generatedSecretsOf(scope.names, config), uses: [], state: "shared", filesOn: [] }
    )),
  ];
  const retained = await findRetained(agent, scope.app);
  const choices = lacking.map((name) => ({
    name,
    origin: chooseOrigin(name, held.get(name), facts, retained.get(name)),
    services: own.filter((one) => lacksOf(one).includes(name)).map(({ service }) => service),
  }));
  const refusals = choices.flatMap(({ name, origin, services }) =>
    origin.kind === "refused"
      ? [refusalText(name, origin.why, held.has(name) ? services : services.slice(0, 1), on)]
      : []
  );
  if (refusals.length > 0) throw new CellError("FAILED_PRECONDITION", [...refusals, "Nothing was changed"].join("\n"));
  for (const { name, origin, services } of choices) {
    const text = `the secret ${name} ${dryRun ? "would be" : "is"} ${originText(origin)} for ${nameList(services)}`;
    report(context, "generated-secret", undefined, text);
  }
  const made = choices.filter(({ origin }) => origin.kind === "new").map(({ name }) => name);
  const receivers = [...holders, ...left].map((one) => ({ ...one, lacks: lacksOf(one) }));
  return [{ kind: "provide-secrets", app: scope.names.name, scopedApp: scope.app, made, receivers }];
}

function originText(origin: Origin): string {
  if (origin.kind === "service") return `copied from ${origin.service}`;
  if (origin.kind === "retained") return "recovered from a removed service";
  return origin.kind === "backup" ? `recovered from the backup of ${origin.service}` : "generated";
}

function refusalText(name: string, why: string, services: readonly string[], on: string | undefined): string {
  const stage = currentStage();
  const options = Object.entries({ stage, on }).map(([name, value]) => value ? ` --${name} ${value}` : "").join("");
  return [
    `the secret ${name} is not generated: ${why}`,
    "To set it yourself, to the earlier value if there was one:",
    ...services.map((service) => `cell secret set ${plainName(service, stage)} ${name} --new${options}`),
  ].join("\n  ");
}

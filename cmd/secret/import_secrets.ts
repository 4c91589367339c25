import { nameList, plainName, shellText, UsageError } from "../../lib/base/mod.ts";
import { type AppScope, assertOwn, enterApp } from "../../lib/deploy/app/mod.ts";
import { replacedSecretWarnings } from "../../lib/deploy/consequences/mod.ts";
import { appFolderAround } from "../../lib/project/app/mod.ts";
import { type AgentClient, assertMayName, connectToAgent, nameOwners } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { ensureAgent } from "../node/start_agent.ts";
import { ON_NODE } from "../options/on_node_option.ts";
import { EXIT } from "../command/exit_code.ts";
import { confirm } from "../terminal/confirm.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { stagePatternOf } from "./pattern_secrets.ts";
import { changeSecrets } from "./change_secrets.ts";
import { planImport, type PlannedSecret, type Receiver } from "./plan_import.ts";
import { assertNoMissingPassword } from "./read_secret_value.ts";
import { dataSettings } from "../../lib/package/mod.ts";

type Options = { readonly on?: string; readonly yes?: boolean };

/** `cell secret import` */
export function importCommand(): AnyCommand {
  return createSubcommand("import", "take the secrets of an imported Compose file along", {
    description: "Set the secrets that the services of an imported Compose file need. Each value comes from where " +
      "Compose had it: .env, an env_file, the Compose file, a file of its secrets, or this shell.",
    examples: [
      ["cell secret import --remote root@vps", "before the first deploy"],
      ["cell secret import shop --all", "for data that you bring along"],
    ],
    notes: "It exits with 1 if the project has no value for a secret that a deploy needs.",
  })
    .argument("[folder]", "the application (default: the one around this folder)")
    .option("--all", "give every generated secret its old value")
    .option("--replace", "also replace the secrets that are set")
    .option("--yes", "do not ask before files outside of the project are used")
    .option("--json", "print [{ service, name, state, from }]")
    .option("--on <node>", ON_NODE)
    .action(async (path = ".", { all = false, replace = false, json, ...options }, command) => {
      if (stagePatternOf(command)) throw new UsageError("--stage: an import is for one stage, not for a pattern");
      const folder = appFolderAround(path);
      if (folder === undefined) {
        throw new UsageError(`${path} is no application. First run: cell import ${shellText(path)}`);
      }
      const { readProjectSecrets } = await import("../../lib/import/mod.ts");
      const { secretOf, outsideFiles } = readProjectSecrets(folder);
      const scope = enterApp(folder);
      if (options.on === undefined) await ensureAgent();
      await using agent = await connectToAgent({ node: options.on });
      const plan = planImport(await receiversOf(agent, scope), secretOf, {
        generatedSecrets: scope.names.generatedSecrets ?? [],
        isStage: scope.stage !== undefined,
        hasData: await hasData(agent, scope),
        all,
        replace,
      });
      const taken = plan.filter((one) => one.state === "set");
      assertNoMissingPassword(taken);
      if (taken.length > 0 && outsideFiles.length > 0) {
        const headline = "The secrets may get the contents of these files, which are outside of the project:";
        await confirm([headline, ...outsideFiles].join("\n  "), options.yes);
      }
      for (const [service, secrets] of Map.groupBy(taken, (one) => one.service)) {
        for (const { name, from } of secrets) say(`${service}: ${name} comes from ${from}`);
        await setSecrets(agent, scope, service, secrets, options);
      }
      sayRest(plan, scope, options);
      if (json) await printJson(plan.map(withoutValue));
      if (plan.some(({ state }) => state === "missing")) process.exitCode = EXIT.failed;
    });
}

/** Returns the services that need secrets. Throws if another application has one of their names. */
async function receiversOf(agent: AgentClient, scope: AppScope): Promise<Receiver[]> {
  const services = scope.services.filter(({ config }) => config.secrets?.length);
  assertOwn(scope.names, await nameOwners(agent, services.map(({ service }) => service)), "importing secrets");
  return await Promise.all(services.map(async ({ service, name, config: { secrets, env = {} } }) => ({
    service,
    name,
    needed: [...new Set(secrets)].filter((secret) => !Object.hasOwn(env, secret)),
    existing: (await agent.secrets(service)).map((secret) => secret.name),
  })));
}

async function hasData(agent: AgentClient, { services }: AppScope): Promise<boolean> {
  const places = await Promise.all(services.map(({ service }) => agent.whereabouts(service)));
  return places.some(({ filesOn, hasFilesHere }) => hasFilesHere || filesOn.length > 0) ||
    services.some(({ config }) => dataSettings(config)?.backup !== undefined);
}

async function setSecrets(
  agent: AgentClient,
  scope: AppScope,
  service: string,
  secrets: readonly { readonly name: string; readonly value: string }[],
  options: Options,
): Promise<void> {
  assertMayName(await agent.kept(service), options.on);
  warn(replacedSecretWarnings(secrets.map(({ name }) => name)));
  await changeSecrets(agent, service, secrets.map(({ name, value }) => ({ name, value })), options);
  await agent.setWaitingApp(service, scope.names.name);
}

/** Names the secrets that the command has not set, each with the way to set it. */
function sayRest(plan: readonly PlannedSecret[], { names, stage }: AppScope, { on }: Options): void {
  if (plan.length === 0) return say(`no service of ${names.name} needs a secret`);
  const namesIn = (state: PlannedSecret["state"]): string[] => [
    ...new Set(plan.filter((one) => one.state === state).map(({ name }) => name)),
  ];
  const kept = namesIn("kept");
  const generated = namesIn("generated");
  if (kept.length > 0) {
    const forGenerated = kept.some((name) => names.generatedSecrets?.includes(name));
    const advice = `To replace them, add --replace${forGenerated ? ", and --all for the generated ones" : ""}`;
    say(`set already, and not changed: ${nameList(kept)}. ${advice}`);
  }
  if (generated.length > 0) {
    say(`left for the deploy to generate: ${nameList(generated)}. --all takes those that have an old value`);
  }
  const place = `${stage ? ` --stage ${stage.name}` : ""}${on ? ` --on ${on}` : ""}`;
  const commands = plan.filter(({ state }) => state === "missing")
    .map(({ service, name }) => `cell secret set ${plainName(service, stage?.name)} ${name} --new${place}`);
  if (commands.length === 0) return;
  warn([`the project has no value for ${nameList(namesIn("missing"))}. A deploy needs:`]);
  for (const command of commands) say(`  ${command}`);
}

function withoutValue(secret: PlannedSecret): { service: string; name: string; state: string; from: string | null } {
  const { service, name, state } = secret;
  return { service, name, state, from: secret.state === "set" ? secret.from : null };
}

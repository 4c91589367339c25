import { Option } from "@commander-js/extra-typings";
import { DAY, SECOND, toCellError } from "../../lib/base/mod.ts";
import type { Admission, Grant, ListedGrant } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, withAgent } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand, createSubcommand } from "../command/command.ts";
import { reportGaps } from "../command/incomplete_answer.ts";
import { durationWithin } from "../options/duration.ts";
import { localTime } from "../options/time.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { leftColumns, table } from "../terminal/table.ts";
import { warn } from "../terminal/warn.ts";
import { readFingerprint } from "./public_key.ts";

const UNTIL_MS_MAX = 3650 * DAY;
const ADMIN_WARNING = "an admin could also copy the nodes' keys, and leave code behind";

/** `cell access` */
export function command(): AnyCommand {
  return createCommand("access", {
    description: "List the people who may use the cluster over ssh, with their rights.",
    examples: [
      ["cell access", "who, what, until when, last seen"],
      ["cell access add ann --key ann.pub --app shop --can deploy", "one person"],
    ],
    notes: "They use --remote cell@HOST. See `cell help guide access`.",
  }).helpCommand(false).addCommand(addCommand()).addCommand(removeCommand())
    .option("--json", "print [{ name, key, level, apps, stages, until, lastSeen }]")
    .action(async ({ json }) => {
      const grants = await withAgent((agent) => agent.grants());
      if (json) return await printJson(grants);
      if (grants.length === 0) return say("nobody has a grant: cell access add NAME --key FILE --app APP --can deploy");
      await printLines(table(leftColumns(["NAME", "CAN", "APPS", "STAGES", "UNTIL", "LAST SEEN"]), grants.map(rowOf)));
    });
}

function addCommand(): AnyCommand {
  const collect = (value: string, earlier: string[] = []): string[] => [...earlier, value];
  return createSubcommand("add", "give a person rights, or replace them", {
    description: "Let an ssh key use applications on all nodes. It replaces an earlier grant of that name.",
    examples: [
      ["cell access add ann --key ann.pub --app shop --can view", "logs"],
      ["cell access add bob --key bob.pub --can admin --until 30d", "all"],
    ],
    notes: "view: status, logs, history and the dashboard. deploy: also deploys,\n" +
      "rollbacks, secrets, exec, data and calls. admin: everything.",
  })
    .argument("<name>", "as the history will show it")
    .requiredOption("--key <file>", "the public ssh key")
    .addOption(
      new Option("--can <level>", "the level").choices(["view", "deploy", "admin"] as const).makeOptionMandatory(),
    )
    .option("--app <name>", "an application or a service; may be repeated", collect)
    .option("--stage <pattern>", "only these stages, such as 'pr-*'; may be repeated", collect)
    .addOption(new Option("--data-from <source>", "those stages may get this data").choices(["production"] as const))
    .option("--until <duration>", "ends after this time, such as 30d", durationWithin(SECOND, UNTIL_MS_MAX))
    .option("--json", "print { name, key, level, apps, stages, until }")
    .action(async (name, { key, can: level, app: apps = [], stage: stages = [], dataFrom, until: lastsMs }, add) => {
      const until = lastsMs === undefined ? null : new Date(Date.now() + lastsMs);
      const grant = { name, key: readFingerprint(key), level, apps, stages, ...dataFrom && { dataFrom }, until };
      await withAgent(async (agent) => {
        const earlier = await agent.addGrant(grant);
        say(`${name} has access, with --remote cell@HOST: ${rightsText(grant)}`);
        if (add.optsWithGlobals().json) await printJson(grant);
        if (earlier === null) return;
        const otherKey = earlier.grant.key === grant.key ? "" : ", with another key";
        say(`That replaces the earlier grant: ${rightsText(earlier.grant)}${otherKey}`);
        const secrets = await readableSecrets(agent, earlier);
        if (secrets.length > 0) say(replaceAdvice(name));
        for (const secret of secrets) say(`${secret.service} ${secret.name}`);
        if (earlier.grant.level === "admin" && (level !== "admin" || otherKey)) warn([ADMIN_WARNING]);
      });
    });
}

function removeCommand(): AnyCommand {
  return createSubcommand("rm", "take a person's rights away", {
    description:
      "End a person's access and sessions on all nodes, and list the secrets that he or she could have read.",
    examples: [["cell access rm ann", "prints SERVICE SECRET lines"]],
  }).argument("<name>", "as cell access shows it").option("--json", "print { name, secrets: [{ service, name }] }")
    .action(async (name, _, remove) => {
      await withAgent(async (agent) => {
        const removed = await agent.removeGrant(name);
        say(`${name} has no access any more`);
        const secrets = await readableSecrets(agent, removed);
        if (secrets.length > 0) say(replaceAdvice(name));
        if (remove.optsWithGlobals().json) await printJson({ name, secrets });
        else await printLines(secrets.map((secret) => `${secret.service} ${secret.name}`));
        if (removed.grant.level === "admin") warn([ADMIN_WARNING]);
      });
    });
}

function stagesText({ stages, dataFrom }: Grant): string {
  return stages.join(", ") + (dataFrom === undefined ? "" : ` (with the data of ${dataFrom})`);
}

function rightsText(grant: Grant): string {
  const { level, apps, stages, until } = grant;
  const scope = stages.length === 0 ? "production and all stages" : `the stages ${stagesText(grant)}`;
  const what = level === "admin" ? "everything" : `${level} ${apps.join(", ")} in ${scope}`;
  return `${what}, ${until === null ? "without an end" : `until ${localTime(until)}`}`;
}

function replaceAdvice(name: string): string {
  return `${name} could have read these secrets. Replace them with cell secret set:`;
}

async function readableSecrets(
  agent: AgentClient,
  { grant, services }: Admission,
): Promise<{ service: string; name: string }[]> {
  const secrets: { service: string; name: string }[] = [];
  for (const service of grant.level === "view" ? [] : services) {
    await agent.secrets(service).then(
      (found) => secrets.push(...found.map(({ name }) => ({ service, name }))),
      (error: unknown) => reportGaps([`the secrets of ${service} are missing: ${toCellError(error).message}`]),
    );
  }
  return secrets;
}

function rowOf(grant: ListedGrant): string[] {
  const { name, level, apps, until, lastSeen } = grant;
  const end = until === null ? "-" : `${localTime(until)}${until.getTime() <= Date.now() ? " (expired)" : ""}`;
  return [
    name,
    level,
    apps.join(", ") || "all",
    stagesText(grant) || "all",
    end,
    lastSeen ? localTime(lastSeen) : "never",
  ];
}

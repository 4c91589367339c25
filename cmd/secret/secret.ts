import type { SecretStatus } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { CellError, nameList, stagedName, UsageError } from "../../lib/base/mod.ts";
import { type AnyCommand, createCommand, createSubcommand } from "../command/command.ts";
import { reportGaps } from "../command/incomplete_answer.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { formatDuration } from "../options/duration.ts";
import { ON_NODE } from "../options/on_node_option.ts";
import { collect } from "../options/repeatable.ts";
import { isListed, parseDeployedName } from "../options/service_name.ts";
import { ensureAgent } from "../node/start_agent.ts";
import { askForAdvice } from "../terminal/advice_query.ts";
import { confirm } from "../terminal/confirm.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { leftColumns, titledTable } from "../terminal/table.ts";
import { warn } from "../terminal/warn.ts";
import { assertTakesSecrets, changeSecrets } from "./change_secrets.ts";
import { changePatternSecrets, listPatternSecrets, stagePatternOf } from "./pattern_secrets.ts";
import { importCommand } from "./import_secrets.ts";
import { assertOwnName, claimWaitingSecrets } from "./own_name.ts";
import {
  assertNoMissingPassword,
  readSecret,
  readSecretsFiles,
  withoutErasures,
  withoutPlaceholders,
} from "./read_secret_value.ts";
import { replacedSecretWarnings } from "../../lib/deploy/consequences/mod.ts";

const COLUMNS = leftColumns(["SERVICE", "NAME", "SET", "BY", "READERS", "NOTE"]);
/**
 * The maximum number of node names in the READERS column of `cell secret ls`. Beyond that, the column shows a count.
 */
const NAMED_MAX = 5;
const DETACH = "return when the release is recorded";
const YES = "do not ask before a backup's key or a required secret is lost";
const SERVICE = "a deployed or installed service";

/** `cell secret` */
export function command(): AnyCommand {
  return createCommand("secret", {
    description: "Give a service passwords and keys as environment variables. They are encrypted " +
      "for the nodes that may run it. Anyone who may deploy or use `cell exec` can read them.",
    examples: [
      ["cell secret set hello DB_PASSWORD", "asks for the value, and rolls it out"],
      ["cell secret import", "all that an imported Compose file needs"],
      ["cell secret ls hello", "names, and who can read each"],
      ["cell secret rm hello DB_PASSWORD", "rolls out a release without it"],
    ],
  }).helpCommand(false).addCommand(setCommand()).addCommand(importCommand()).addCommand(lsCommand()).addCommand(
    rmCommand(),
  );
}

function setCommand(): AnyCommand {
  return createSubcommand("set", "set a secret from stdin, and roll it out", {
    description: "Set a secret. The change is a new release: it is undone if the service fails with it.",
    examples: [
      ["cell secret set hello DB_PASSWORD", "asks, and shows nothing"],
      ["cell secret set hello TLS_KEY < key.pem", "from a file"],
      ["cell secret set hello --env-file db.env", "several in one release"],
      ["cell secret set shop API_KEY --new", "before the first deploy"],
    ],
    notes: "A value of one line loses its line ends; several lines stay as they are.",
  })
    .argument("<service>", SERVICE, parseDeployedName)
    .argument("[name]", "the name of its environment variable")
    .allowExcessArguments()
    .option("--env-file <file>", "set all NAME=VALUE lines in one release; - for stdin; repeatable", collect)
    .option("--new", "also for a service that this node deploys within a week")
    .option("--yes", YES)
    .option("--detach", DETACH)
    .option("--json", "print the outcome, as cell deploy does")
    .option("--on <node>", ON_NODE)
    .action(async (service, name, options, set) => {
      // Check the arguments here, because the parser's own errors would print a secret value that was passed as an
      // argument.
      if (set.args.length > 2 || name?.includes("=")) {
        throw new UsageError(
          "the value is read from stdin, since arguments stay in the shell's history and other users see them: " +
            "cell secret set SERVICE NAME < FILE",
        );
      }
      if ((name === undefined) === (options.envFile === undefined)) {
        throw new UsageError("give either the name of one secret, or --env-file FILE");
      }
      if (options.new && options.on === undefined) await ensureAgent();
      await using agent = await connectToAgent({ node: options.on });
      const pattern = stagePatternOf(set);
      if (options.new) await assertOwnName(agent, service);
      await assertTakesSecrets(agent, service, options.on).catch((error: unknown) => {
        if (!(error instanceof CellError) || error.code !== "NOT_FOUND") throw error;
        if (options.new || pattern !== undefined) return;
        error.message += "\nFor a secret before its first deploy, add --new.";
        throw error;
      });
      const { secrets: given, warnings: ofFile } = name === undefined
        ? withoutPlaceholders(await readSecretsFiles(options.envFile!))
        : { secrets: [{ name, value: await readSecret(name) }], warnings: [] };
      assertNoMissingPassword(given);
      const existing = given.some(({ value }) => value === "") ? await secretsOf(agent, service, pattern) : [];
      const { secrets, warnings } = withoutErasures(given, existing.map((secret) => secret.name));
      warn([...ofFile, ...warnings, ...replacedSecretWarnings(secrets.map((secret) => secret.name))]);
      if (pattern !== undefined) return await changePatternSecrets(agent, service, pattern, secrets, options);
      await changeSecrets(agent, service, secrets, options);
      if (options.new) await claimWaitingSecrets(agent, service);
    });
}

function rmCommand(): AnyCommand {
  return createSubcommand("rm", "remove a secret", {
    description: "Remove a secret. The change is a new release: it is undone if the service fails without it.",
    examples: [["cell secret rm hello DB_PASSWORD", "a rollback does not bring it back"]],
  })
    .argument("<service>", SERVICE, parseDeployedName)
    .argument("<name>", "as cell secret ls shows it")
    .option("--yes", YES)
    .option("--detach", DETACH)
    .option("--json", "print the outcome, as cell deploy does")
    .option("--on <node>", ON_NODE)
    .action(async (service, name, options, rm) => {
      await using agent = await connectToAgent({ node: options.on });
      const pattern = stagePatternOf(rm);
      if (pattern) return await changePatternSecrets(agent, service, pattern, [{ name, value: null }], options);
      await assertTakesSecrets(agent, service, options.on);
      // Removing a secret may be what repairs unreadable ones.
      const secrets = await askForAdvice(`the secrets of ${service}`, agent.secrets(service));
      if (secrets?.some((one) => one.name === name && one.isRequired)) {
        await confirm(
          `The cell.toml of ${service} requires ${name}, and no rollback brings its value back.`,
          options.yes,
        );
      }
      await changeSecrets(agent, service, [{ name, value: null }], options);
    });
}

function lsCommand(): AnyCommand {
  return createSubcommand("ls", "list secrets, and who can read them", {
    description: "List the secrets of a service, or of all. A secret that a removed node could read is marked " +
      "until it has another value.",
    examples: [["cell secret ls", "after cell members remove: which ones to change"]],
  })
    .argument("[service]", "a service (default: all)", parseDeployedName)
    .option("--json", "print [{ service, name, setAt, setBy, readers, exposedTo }]")
    .option("--on <node>", ON_NODE)
    .action(async (service, { json, on }, ls) => {
      await using agent = await connectToAgent({ node: on });
      const pattern = stagePatternOf(ls);
      const services = pattern !== undefined ? [] : service === undefined ? await allServices(agent) : [service];
      if (services[0] === service && service && await agent.kept(service) === null) {
        await assertTakesSecrets(agent, service, on);
      }
      const secrets: (SecretStatus & { service: string })[] = [];
      for (const one of services) {
        const ofOne = await agent.secrets(one).catch((error: CellError) => {
          if (service !== undefined || error.code !== "UNAVAILABLE") throw error;
          reportGaps([error.message]);
          return [];
        });
        secrets.push(...ofOne.map((secret) => ({ service: one, ...secret })));
      }
      if (pattern !== undefined || service === undefined) {
        const isAsked = (name: string): boolean => isListed(name) && name === stagedName(service ?? name, pattern);
        secrets.push(...(await listPatternSecrets(agent)).filter((one) => isAsked(one.service)));
      }
      if (json) return await printJson(secrets);
      if (secrets.length === 0) return say(`no secrets; cell secret set ${service ?? "SERVICE"} NAME sets one`);
      await printLines(titledTable(COLUMNS, secrets.map(rowOf), stdoutStyle()));
    });
}

/** The secrets of a service, or those for its stages that match `pattern`. */
async function secretsOf(agent: AgentClient, service: string, pattern: string | undefined): Promise<SecretStatus[]> {
  if (pattern === undefined) return await agent.secrets(service);
  return (await listPatternSecrets(agent)).filter((one) => one.service === stagedName(service, pattern));
}

async function allServices(agent: AgentClient): Promise<string[]> {
  const [fleet, status] = await Promise.all([agent.fleet(), agent.status()]);
  return [...new Set([...fleet.services, ...status.services].map(({ name }) => name))].filter(isListed).sort();
}

function rowOf({ service, name, setAt, setBy, readers, exposedTo }: SecretStatus & { service: string }): string[] {
  return [
    service,
    name,
    `${formatDuration(Math.max(0, Date.now() - setAt.getTime()))} ago`,
    setBy,
    readers.length > NAMED_MAX ? `${readers.length} nodes` : readers.join(", ") || "-",
    exposedTo.length === 0 ? "" : `removed ${nameList(exposedTo)} could read it: change it`,
  ];
}

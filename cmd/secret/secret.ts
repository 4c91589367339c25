import type { KeepAnswer, SecretStatus } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { type AnyCommand, createCommand, createSubcommand } from "../cli/command.ts";
import { formatDuration } from "../options/duration.ts";
import { connectFleet, requireKept } from "../deploy/kept/fleet_queries.ts";
import { settleRelease } from "../deploy/kept/follow_rollout.ts";
import { upText } from "../deploy/kept/status_text.ts";
import { nameList } from "../terminal/name_list.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { ensureAgent } from "../node/start_agent.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { type Column, titledTable } from "../terminal/table.ts";
import { UsageError } from "../cli/usage_error.ts";
import { readSecret } from "./read_secret_value.ts";

const COLUMNS: readonly Column[] = ["NAME", "SET", "BY", "READERS", "NOTE"].map((title) => ({ title, align: "left" }));
/** A row names so many readers, and counts more. */
const NAMED_MAX = 5;
const DETACH = "return when the release is recorded";

type Waiting = { detach?: true | undefined; json?: true | undefined };

/** `cell secret` */
export function command(): AnyCommand {
  return createCommand("secret", {
    description: "Give a kept service passwords and keys as environment variables. They are encrypted " +
      "for the nodes that may run it, and no command shows a value.",
    examples: [
      ["cell secret set hello DB_PASSWORD", "asks for the value, and rolls it out"],
      ["cell secret ls hello", "names, and who can read each"],
      ["cell secret rm hello DB_PASSWORD", "rolls out a release without it"],
    ],
  }).helpCommand(false).addCommand(setCommand()).addCommand(lsCommand()).addCommand(rmCommand());
}

function setCommand(): AnyCommand {
  return createSubcommand("set", "set a secret from stdin, and roll it out", {
    description: "Set a secret. The change is a new release: it is undone if the service fails with it.",
    examples: [
      ["cell secret set hello DB_PASSWORD", "asks, and shows nothing"],
      ["cell secret set hello TLS_KEY < key.pem", "from a file"],
      ["cell secret set shop API_KEY --new", "before the first deploy"],
    ],
    notes: "A value of one line loses its line end; several lines stay as they are.",
  })
    .argument("<service>", "a kept service", parseDeployedName)
    .argument("<name>", "the name of its environment variable")
    .allowExcessArguments()
    .option("--new", "also for a service that this node deploys within an hour")
    .option("--detach", DETACH)
    .option("--json", "print the outcome, as cell deploy does")
    .action(async (service, name, options, { args }) => {
      // The usual errors would repeat the value.
      if (args.length > 2 || name.includes("=")) {
        throw new UsageError(
          "the value is read from stdin, since arguments stay in the shell's history and other users see them: " +
            "cell secret set SERVICE NAME < FILE",
        );
      }
      if (options.new) await ensureAgent();
      await using agent = await connectFleet();
      if (!options.new) await assertKnown(agent, service, ` For a secret before its first deploy, add --new.`);
      const answer = await agent.setSecret(service, name, await readSecret(name));
      if (answer !== null) return await settle(agent, answer, `${name} is set`, options);
      if (options.json) return await printJson({ service, release: null });
      say(`${service}: ${name} waits on this node for an hour; cell deploy FILE --keep COUNT takes it along`);
    });
}

function rmCommand(): AnyCommand {
  return createSubcommand("rm", "remove a secret", {
    description: "Remove a secret. The change is a new release: it is undone if the service fails without it.",
    examples: [["cell secret rm hello DB_PASSWORD", "a rollback does not bring it back"]],
  })
    .argument("<service>", "a kept service", parseDeployedName)
    .argument("<name>", "as cell secret ls shows it")
    .option("--detach", DETACH)
    .option("--json", "print the outcome, as cell deploy does")
    .action(async (service, name, options) => {
      await using agent = await connectFleet();
      await assertKnown(agent, service);
      const answer = await agent.setSecret(service, name, null);
      if (answer !== null) return await settle(agent, answer, `${name} is removed`, options);
      if (options.json) return await printJson({ service, release: null });
      say(`${service}: ${name} is removed`);
    });
}

function lsCommand(): AnyCommand {
  return createSubcommand("ls", "list secrets, and who can read them", {
    description: "List the secrets of a service, or of all. A secret that a removed node could read is marked " +
      "until it has another value.",
    examples: [["cell secret ls", "after cell members remove: which ones to change"]],
  })
    .argument("[service]", "a kept service (default: all)", parseDeployedName)
    .option("--json", "print [{ service, name, setAt, setBy, readers, exposedTo }]")
    .action(async (service, { json }) => {
      await using agent = await connectFleet();
      if (service !== undefined) await assertKnown(agent, service);
      const services = service === undefined ? (await agent.fleet()).services.map(({ name }) => name) : [service];
      const secrets: (SecretStatus & { service: string })[] = [];
      for (const one of services) {
        secrets.push(...(await agent.secrets(one)).map((secret) => ({ service: one, ...secret })));
      }
      if (json) return await printJson(secrets);
      if (secrets.length === 0) return say(`no secrets; cell secret set ${service ?? "SERVICE"} NAME sets one`);
      const columns: readonly Column[] = [{ title: "SERVICE", align: "left" }, ...COLUMNS];
      await printLines(
        titledTable(columns, secrets.map((secret) => [secret.service, ...rowOf(secret)]), stdoutStyle()),
      );
    });
}

/** Throws NOT_FOUND unless the service is kept, or secrets wait for it. */
async function assertKnown(agent: AgentClient, service: string, advice = ""): Promise<void> {
  await requireKept(agent, service).catch(async (error: Error) => {
    if ((await agent.secrets(service).catch(() => [])).length > 0) return;
    error.message += advice;
    throw error;
  });
}

async function settle(agent: AgentClient, answer: KeepAnswer, what: string, options: Waiting): Promise<void> {
  const kept = await settleRelease(agent, answer, options);
  const change = answer.action === "unchanged" ? `${what} already` : what;
  if (kept !== undefined) say(`${answer.service}: ${change}; release ${answer.release}, ${upText(kept)}`);
}

function rowOf({ name, setAt, setBy, readers, exposedTo }: SecretStatus): string[] {
  return [
    name,
    `${formatDuration(Math.max(0, Date.now() - setAt.getTime()))} ago`,
    setBy,
    readers.length > NAMED_MAX ? `${readers.length} nodes` : readers.join(", ") || "-",
    exposedTo.length === 0 ? "" : `removed ${nameList(exposedTo)} could read it: change it`,
  ];
}

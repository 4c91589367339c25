import { CellError, counted, UsageError } from "../../lib/base/mod.ts";
import type { NotifyStatus, NotifyTarget, NotifyUrl } from "../../lib/service/agent_api/mod.ts";
import { withAgent } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand, createSubcommand } from "../command/command.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { leftColumns, titledTable } from "../terminal/table.ts";
import { readUnseen } from "../terminal/unseen_input.ts";
import { warn } from "../terminal/warn.ts";

const NO_URL = "no URL is set: cell notify add URL";
const STATUS_JSON = "print { targets: [{ id, kind, domain, error }], sender, warnings }";

/**
 * Creates the command `cell notify`. It rejects surplus arguments itself, because the parser's error would print them,
 * and a webhook's URL is a secret.
 */
export function command(): AnyCommand {
  const notify = createCommand("notify", {
    description: "Post the cluster's problems to Slack, Discord, ntfy or another webhook, when they begin and end.",
    examples: [
      ["cell notify add https://ntfy.example/me", "once for the cluster"],
      ["cell notify test", "sends a message now"],
    ],
    notes: "A URL is a secret: no command shows it. See `cell help guide notifications`.",
  }).helpCommand(false).allowExcessArguments().option("--json", STATUS_JSON);
  for (const action of [addCommand(), listCommand(), removeCommand(), testCommand()]) {
    notify.addCommand(
      action.allowExcessArguments().hook("preAction", ({ args, registeredArguments }) => {
        if (args.length > registeredArguments.length) throw new UsageError("too many arguments");
      }),
    );
  }
  return notify.action(async () => {
    if (notify.args.length > 0) throw new UsageError("expected one of the actions add, ls, rm and test");
    await showStatus(await withAgent((agent) => agent.notifyStatus()), notify);
  });
}

function addCommand(): AnyCommand {
  return createSubcommand("add", "add a URL", {
    description: "Add a URL for the whole cluster. A URL that is left out, or is -, is read from stdin.",
    examples: [
      ["cell notify add < url.txt", "keeps it out of the shell's history"],
      ["cell notify add --heartbeat URL", "for a service that notices silence"],
    ],
  })
    .argument("[url]", "gets a message when problems begin or end")
    .option("--heartbeat [url]", "is called every minute while all is well")
    .option("--json", STATUS_JSON)
    .action(async (url, { heartbeat }, add) => {
      if (url !== undefined && heartbeat === true) {
        throw new UsageError("expected the heartbeat's URL after --heartbeat");
      }
      const urls: NotifyUrl[] = [];
      if (url !== undefined || heartbeat === undefined) urls.push({ kind: "messages", url: url ?? "-" });
      if (heartbeat !== undefined) urls.push({ kind: "heartbeat", url: heartbeat === true ? "-" : heartbeat });
      const [unread, second] = urls.filter((one) => one.url === "-");
      if (second !== undefined) throw new UsageError("only one URL can be read from stdin");
      if (unread !== undefined) unread.url = await readUnseen("URL");
      await showStatus(await withAgent((agent) => agent.addNotify(urls)), add);
      if (!wantsJson(add)) say("Try it: cell notify test");
    });
}

function listCommand(): AnyCommand {
  return createSubcommand("ls", "list the URLs by id and domain", {
    description: "List the URLs by id and domain, with the error of the last request, and name the node that sends.",
    examples: [["cell notify ls", "a line for each URL"]],
  }).option("--json", STATUS_JSON)
    .action(async (_, list) => await showStatus(await withAgent((agent) => agent.notifyStatus()), list));
}

function removeCommand(): AnyCommand {
  return createSubcommand("rm", "remove a URL", {
    description: "Remove a URL from all nodes.",
    examples: [["cell notify rm 3f9c01ab", "lists the URLs that remain"]],
  }).argument("<id>", "as cell notify ls shows it").option("--json", STATUS_JSON)
    .action(async (id, _, remove) => await showStatus(await withAgent((agent) => agent.removeNotify(id)), remove));
}

function testCommand(): AnyCommand {
  return createSubcommand("test", "call each URL now", {
    description: "Send a test message to each URL from this node, and call each heartbeat. Fails if a request fails.",
    examples: [["cell notify test", "a line for each URL"]],
  }).option("--json", "print [{ id, kind, domain, error }]").action(async (_, test) => {
    const targets = await withAgent((agent) => agent.testNotify());
    if (targets.length === 0) throw new CellError("FAILED_PRECONDITION", NO_URL);
    await (wantsJson(test) ? printJson(targets) : printTargets(targets, "RESULT", "ok"));
    const failed = targets.filter(({ error }) => error !== null).length;
    if (failed > 0) throw new CellError("UNAVAILABLE", `${failed} of ${counted(targets.length, "request")} failed`);
  });
}

async function showStatus(status: NotifyStatus, action: { optsWithGlobals(): object }): Promise<void> {
  if (wantsJson(action)) return await printJson(status);
  warn(status.warnings);
  if (status.targets.length === 0) return say(NO_URL);
  await printTargets(status.targets, "LAST ERROR", "-");
  say(status.sender === null ? "The nodes choose a sender within a minute" : `Node ${status.sender} sends`);
}

function printTargets(targets: readonly NotifyTarget[], lastTitle: string, noError: string): Promise<void> {
  const columns = leftColumns(["ID", "KIND", "DOMAIN", lastTitle]);
  const rows = targets.map(({ id, kind, domain, error }) => [id, kind, domain, error ?? noError]);
  return printLines(titledTable(columns, rows, stdoutStyle()));
}

function wantsJson(action: { optsWithGlobals(): object }): boolean {
  return "json" in action.optsWithGlobals();
}

import { existsSync } from "node:fs";
import { UsageError } from "../../lib/base/mod.ts";
import { beginRollback, requireService } from "../../lib/deploy/rollout/mod.ts";
import { isServiceName } from "../../lib/host/home/mod.ts";
import { appFolderAround, isAppFolder } from "../../lib/project/app/mod.ts";
import type { KeptRelease, KeptService } from "../../lib/service/agent_api/mod.ts";
import { connectToServiceAgent } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand, type Program } from "../command/command.ts";
import { printingContext, showRelease } from "../deploy_output/print_event.ts";
import { saySiteAddresses } from "../deploy_output/site_addresses.ts";
import { assertAppOptions } from "../options/app_options.ts";
import { formatDuration } from "../options/duration.ts";
import { ON_NODE } from "../options/on_node_option.ts";
import { parseCount } from "../options/parse_count.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { noAppError } from "../remote/app_operand.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { confirm } from "../terminal/confirm.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { type ItemColumn, itemTable } from "../terminal/table.ts";
import { confirmDiscard } from "./confirm_discard.ts";

const RELEASE_NUMBER_MAX = 2 ** 31;
/** The number of digits of a package's hash to show. */
const HASH_DIGITS = 12;

/** `cell rollback` */
export function command({ roles }: Program): AnyCommand {
  return createCommand("rollback", {
    description: "Bring back an earlier release under a new number, without losing a call. " +
      "Cell keeps five releases. A service goes back on all its nodes at once.",
    examples: [
      ["cell rollback hello", "the release before the one that runs"],
      ["cell rollback hello --to 4", "one of those that --list shows"],
      ["cell rollback .", "the last deploy of an application"],
    ],
    notes: "Code and variables go back. Instances, secrets and protections stay.",
  })
    .argument(
      "<service>",
      "a deployed service, or the path of an application",
      parseTarget,
    )
    .option("--to <release>", "its number", (text) => parseCount(text, 1, RELEASE_NUMBER_MAX))
    .option("-l, --list", "only list the releases")
    .option("-d, --detach", "do not wait until it is done")
    .option("--yes", "do not ask before it opens, breaks or discards something")
    .option("--dry-run", "of an application: only say what would go back")
    .option("--json", "print { service, release, again, skipped, ... }, or the list")
    .option("--on <node>", ON_NODE)
    .action(async (service, { to, list, ...options }, command) => {
      if (isAppPath(service)) {
        assertAppOptions(command, ["dry-run", "yes", "json"]);
        return await (await import("./app/roll_back_app.ts")).rollBackApp(service, options);
      }
      if (options.dryRun) {
        throw new UsageError("--dry-run is for an application. --list shows the releases of a service");
      }
      if (list && to !== undefined) throw new UsageError("--list changes nothing, --to does: give one of them");
      await using target = await connectToServiceAgent(service, options.on);
      const { agent } = target;
      const before = await requireService(agent, service, options.on);
      if (list) return await (options.json ? printJson(before.releases) : printLines(releaseLines(before, Date.now())));
      const { on, yes = false } = options;
      await confirmDiscard(printingContext(agent), [{ service, to }], yes);
      const begun = await beginRollback(printingContext(agent), service, before, {
        to,
        on,
        roles,
        confirm: (text) => confirm(text, yes),
      });
      const { answer } = begun;
      if (begun.meetsNewerData) {
        const { sayIfSchemaChanged } = await import("../data/restore_advice.ts");
        await sayIfSchemaChanged(service, answer.again ?? answer.release);
      }
      const up = await showRelease(agent, answer, options);
      if (up === undefined) return;
      const what = answer.action === "unchanged" ? "runs already" : `is release ${answer.again} again`;
      say(`${service}: release ${answer.release} ${what}, ${up}`);
      if (begun.changesHosts) await saySiteAddresses(agent, [service], false);
    });
}

function parseTarget(text: string): string {
  if (isAppPath(text)) return text;
  if (isServiceName(text) || !existsSync(text)) return parseDeployedName(text);
  throw noAppError(text, appFolderAround(text));
}

/** Whether `text` is the path of an application. A valid service name always means the service. */
function isAppPath(text: string): boolean {
  return text !== "" && !isServiceName(text) && isAppFolder(text);
}

function releaseLines(history: KeptService, nowMs: number): string[] {
  const columns: ItemColumn<KeptRelease>[] = [
    { title: "RELEASE", align: "right", cell: ({ number }) => String(number) },
    { title: "AGE", align: "right", cell: ({ createdAt }) => formatDuration(Math.max(0, nowMs - createdAt.getTime())) },
    { title: "SPECIES", align: "left", cell: ({ species }) => species },
    { title: "PACKAGE", align: "left", cell: (release) => release.package.slice(0, HASH_DIGITS) },
    { title: "NOTE", align: "left", cell: (release) => noteOf(release, history) },
  ];
  return itemTable(columns, history.releases, stdoutStyle());
}

function noteOf(one: KeptRelease, { releases, release, isRollingOut }: KeptService): string {
  const state = one.number === release && (isRollingOut ? "rolls out" : "current");
  return [state, repeatText(one, releases)].filter(Boolean).join(", ");
}

/**
 * Returns the note in `cell rollback --list` for a release that reuses the code of the earlier release `again`. Reusing
 * the directly preceding release means that secrets changed, and reusing an older one means a rollback. The note is
 * neutral if the history cannot tell which: a failed release came in between, or `again` is no longer listed.
 */
function repeatText({ number, again }: KeptRelease, releases: readonly KeptRelease[]): string | undefined {
  if (again === null) return undefined;
  if (number === again + 1) return `release ${again} with other secrets`;
  const isRollback = releases.some((one) => one.number === again) &&
    releases.some((one) => one.number > again && one.number < number);
  return isRollback ? `release ${again} again` : `the code of release ${again}`;
}

import { CellError, Deadline, MINUTE, MS, pollWithin, SECOND } from "../../lib/base/mod.ts";
import { type AnyCommand, createCommand, createSubcommand, type Program } from "../command/command.ts";
import { parseHost } from "../domains/parse_host.ts";
import { formatDuration, parseDuration } from "../options/duration.ts";
import { countWithin } from "../options/parse_count.ts";
import { parseDeployedName, parseObservedName } from "../options/service_name.ts";
import { ProgressLine } from "../terminal/progress_line.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { certificateCondition } from "./certificate_condition.ts";
import type { Condition } from "./condition.ts";
import { membersCondition } from "./members_condition.ts";
import { syncedCondition } from "./synced_condition.ts";
import { upCondition } from "./up_condition.ts";
import { enterDevHome } from "../options/dev_home.ts";

const TIMEOUT_MS = 2 * MINUTE;
const POLL_MS = 250 * MS;
/** The least time for one check, so that `--timeout 0s` checks once. */
const CHECK_MS_MIN = 2 * SECOND;
const MEMBERS_MAX = 10_000;
/** The errors that waiting cannot end. */
const FINAL_CODES: ReadonlySet<string> = new Set(["INVALID_ARGUMENT", "PERMISSION_DENIED", "UNAUTHENTICATED"]);

/** `cell wait` */
export function command(program: Program): AnyCommand {
  return createCommand("wait", {
    description: "Block until a condition holds. After the timeout, say what is missing, and exit with 4.",
    examples: [
      ["cell wait up web --timeout 30s", "before a script calls it"],
      ["cell wait synced orders", "before a machine is switched off"],
    ],
  }).helpCommand(false)
    .addCommand(
      subcommand("up", "all wanted instances of a service answer", "cell wait up web")
        .argument("<service>", "the service; it need not exist yet", parseObservedName)
        .action((service, options) => waitFor(upCondition(service), options)),
    )
    .addCommand(
      subcommand("synced", "all copies of a service's data are in sync", "cell wait synced orders")
        .argument("<service>", "a service with [cell.data]", parseDeployedName)
        .action((service, options) => waitFor(syncedCondition(program, service), options)),
    )
    .addCommand(
      subcommand("members", "at least so many nodes are alive", "cell wait members 3")
        .argument("<count>", "how many, with this node", countWithin(1, MEMBERS_MAX))
        .action((count, options) => waitFor(membersCondition(count), options)),
    )
    .addCommand(
      subcommand("certificate", "all public nodes serve a host's certificate", "cell wait certificate shop.example.com")
        .argument("<host>", "as cell domains shows it", parseHost)
        .action((host, options) => waitFor(certificateCondition(host), options)),
    );
}

function subcommand(name: string, summary: string, example: string) {
  return createSubcommand(name, summary, {
    description: `Block until ${summary}.`,
    examples: [[example, "exit code 4 after the timeout"]],
  })
    .option(
      "-t, --timeout <duration>",
      "give up after this long; 0 checks once (default: 2m)",
      (text) => /^0s?$/.test(text) ? 0 : parseDuration(text),
    )
    .option("--json", "print { condition, waitedMs }");
}

async function waitFor(
  condition: Condition,
  { timeout = TIMEOUT_MS, json }: { timeout?: number; json?: true },
): Promise<void> {
  const startMs = performance.now();
  using line = new ProgressLine();
  const check = async (): Promise<string | undefined> => {
    // The `cell dev` of this folder may start after this command.
    await enterDevHome("wait", process.argv.slice(2));
    const obstacle = await obstacleWithin(condition, startMs + timeout - performance.now());
    if (obstacle !== undefined) line.update(`waiting: ${obstacle.split("\n")[0]}`);
    return obstacle;
  };
  const obstacle = await pollWithin(timeout, check, (found) => found === undefined, { intervalMs: POLL_MS });
  line.clear();
  if (obstacle !== undefined) {
    const message = `waited ${formatDuration(timeout)} until ${condition.text}, but ${obstacle}`;
    throw new CellError("DEADLINE_EXCEEDED", message, { retryable: true });
  }
  if (json) await printJson({ condition: condition.text, waitedMs: Math.round(performance.now() - startMs) });
  say(condition.text);
}

/** Checks a condition once. An agent or a service that is not there yet is an obstacle like any other. */
async function obstacleWithin(condition: Condition, leftMs: number): Promise<string | undefined> {
  try {
    return await new Deadline(Math.max(leftMs, CHECK_MS_MIN)).within(condition.obstacle(), "asking the nodes");
  } catch (error) {
    if (!(error instanceof CellError) || FINAL_CODES.has(error.code)) throw error;
    return error.message;
  }
}

import type { Health } from "../../lib/service/agent_api/mod.ts";
import { withRule } from "../../lib/service/findings/mod.ts";
import { answerMsOf, connectToAgent, isAbsent } from "../../lib/service/agent_client/mod.ts";
import { CellError, Deadline, SECOND, UsageError } from "../../lib/base/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { EXIT } from "../command/exit_code.ts";
import { keptOrWarn } from "../data/kept_or_warn.ts";
import { stderrStyle, stdoutStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { type HealthReport, nodeReport } from "./health_report.ts";

/** The time after which an agent counts as hung. */
const ANSWER_MS_MAX = 5 * SECOND;
/** How long to wait for the warnings about services. A busy agent needs longer for them than for its health. */
const KEPT_MS_MAX = 2 * SECOND;
const UNANSWERED: ReadonlySet<string> = new Set(["DEADLINE_EXCEEDED", "UNAVAILABLE"]);

/** `cell health` */
export function command(): AnyCommand {
  return createCommand("health", {
    description: "Check that the agent and all deployed services run as configured, and explain each problem.",
    examples: [
      ["cell health", "exit code 0: healthy, 1: degraded or down"],
      ["cell health --all", "the same for the whole cluster"],
      ["cell health --json", "{ healthy, problems }, and any findings with their codes"],
      ["cell health >/dev/null || reboot", "in a watchdog's script"],
    ],
    notes: "A full disk is only a warning: services keep running, and a reboot cannot help.\n" +
      "Do not use --all in a watchdog: a reboot here does not repair another node.\n" +
      "cell help guide findings says what to do about each code.",
  })
    .option("-a, --all", "of every node and every service")
    .option("--on <node>", "ask another node of the cluster: its name or id")
    .option("--json", "print one object")
    .action(async ({ all, on, json }) => {
      if (all && on !== undefined) throw new UsageError("--all is every node, --on is one: give one of them");
      const { warnings, findings, ...health } = await (all ? askCluster() : askHealth(on));
      const codes = findings.length > 0 && { findings: findings.map(withRule) };
      if (json) await printJson({ ...health, ...all && { warnings }, ...codes });
      else await printLines(healthLines(health));
      for (const warning of warnings) say(`${stderrStyle().yellow("warn:")} ${warning}`);
      if (!health.healthy) process.exitCode = EXIT.failed;
    });
}

/** Returns the cluster's health. If the local agent does not answer, that failure is the result. */
async function askCluster(): Promise<HealthReport> {
  const { clusterHealth } = await import("./cluster_health.ts");
  try {
    await using agent = await new Deadline(ANSWER_MS_MAX)
      .within(connectToAgent({ timeoutMs: ANSWER_MS_MAX }), "connecting to the agent");
    return await clusterHealth(agent);
  } catch (error) {
    return unanswered(error);
  }
}

/**
 * Returns a node's health. An agent that does not answer is reported as unhealthy, so that monitoring notices a hang.
 */
async function askHealth(node: string | undefined): Promise<HealthReport> {
  try {
    const answerMs = await new Deadline(ANSWER_MS_MAX).within(
      answerMsOf(node, ANSWER_MS_MAX),
      "connecting to the agent",
    );
    const deadline = new Deadline(answerMs);
    const agent = await deadline.within(
      connectToAgent({ timeoutMs: ANSWER_MS_MAX, node }),
      "connecting to the agent",
    );
    try {
      const keptWarnings: string[] = [];
      const listing = keptOrWarn(agent, KEPT_MS_MAX + answerMs - ANSWER_MS_MAX, (line) => keptWarnings.push(line));
      const asking = Promise.all([agent.findings(), listing]);
      const report = nodeReport(...await deadline.within(asking, "asking the agent"));
      return { ...report, warnings: [...report.warnings, ...keptWarnings] };
    } finally {
      void agent.close();
    }
  } catch (error) {
    return unanswered(error);
  }
}

/** The health of an agent that is absent or hangs. Any other error is thrown again. */
function unanswered(error: unknown): HealthReport {
  if (!(error instanceof CellError) || !UNANSWERED.has(error.code)) throw error;
  const text = isAbsent(error) ? error.message : `the nucleus does not answer: ${error.message}`;
  return nodeReport([{ code: "agent-silent", text }], []);
}

function healthLines({ healthy, problems }: Health): string[] {
  const style = stdoutStyle();
  if (healthy) return [style.green("healthy")];
  return [style.red("not healthy"), ...problems.map((problem) => `  ${problem}`)];
}

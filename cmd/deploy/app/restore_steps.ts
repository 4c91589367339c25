import { toCellError } from "../../../lib/base/mod.ts";
import type { AppMember } from "../../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../../lib/service/agent_client/mod.ts";
import { say } from "../../terminal/stderr.ts";
import { warn } from "../../terminal/warn.ts";
import { droppedTableWarning } from "../kept/copy_warnings.ts";
import { followRollout, settleKept, settleRelease } from "../kept/follow_rollout.ts";
import { upText } from "../kept/status_text.ts";
import type { AppLock } from "./app_lock.ts";

/** Runs `work` for all services concurrently, and waits for all of them. Returns the failure messages by service. */
export async function failuresOf(
  services: readonly string[],
  work: (service: string) => Promise<void>,
): Promise<Map<string, string>> {
  const failures = new Map<string, string>();
  await Promise.all(services.map((service) =>
    work(service).catch((error: unknown) => {
      const { message } = toCellError(error);
      failures.set(service, message.includes(service) ? message : `${service}: ${message}`);
    })
  ));
  return failures;
}

/** Returns the steps of a deploy in reverse, so that callers are rolled back before their callees. */
export function reverseSteps(members: readonly AppMember[]): string[][] {
  const steps = Map.groupBy(members.toSorted((a, b) => b.step - a.step), ({ step }) => step);
  return [...steps.values()].map((step) => step.map(({ service }) => service));
}

/**
 * Restores services to their state before the deploy. One failure does not stop the others. Returns the failure
 * messages by service.
 */
export async function restoreSteps(
  agent: AgentClient,
  lock: AppLock,
  members: readonly AppMember[],
): Promise<Map<string, string>> {
  const failures: [string, string][] = [];
  for (const step of reverseSteps(members)) {
    await lock.confirm();
    failures.push(
      ...await failuresOf(step, (name) => restore(agent, members.find(({ service }) => service === name)!)),
    );
  }
  return new Map(failures);
}

async function restore(agent: AgentClient, { app, service, releaseBefore, isPending }: AppMember): Promise<void> {
  const before = await agent.kept(service);
  const answer = await agent.restoreAppMember(app, service);
  // For an unfinished deploy, take the restored release's number from the agent's answer. `releaseBefore` may date from
  // before an earlier interrupted deploy, which this rollback does not undo.
  const release = !isPending ? releaseBefore : answer?.action === "swapping" ? answer.again : answer?.release;
  if (answer?.action === "unchanged") return say(`${service} has the code and the settings of release ${release}`);
  if (answer !== null) {
    let kept = (await settleRelease(agent, answer, {}))!;
    if (kept.keep === "exactly-one" && (await agent.restoreAppMember(app, service))?.action === "configured") {
      kept = await settleKept(agent, service);
    }
    if (before?.copies !== undefined && kept.copies === undefined) warn([droppedTableWarning(service)]);
    const data = kept.holders.some(({ hasData }) => hasData) ? ". Its data is not rewound" : "";
    return say(`${service} is back at release ${release}, ${kept.isStopped ? "stopped" : upText(kept)}${data}`);
  }
  if (before !== null) await followRollout(agent, service);
  if (!isPending) return say(`${service} was new, and is stopped`);
  const files = before?.holders.some(({ hasData }) => hasData) ? `. Its files stay in data/${service}` : "";
  const secrets = (await agent.secrets(service)).length > 0
    ? ". Its secrets wait a week for a deploy through this node"
    : "";
  say(`${service} was new, and is removed${files}${secrets}`);
}

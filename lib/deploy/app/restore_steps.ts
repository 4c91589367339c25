import { toCellError } from "../../base/mod.ts";
import type { AppMember } from "../../service/agent_api/mod.ts";
import { droppedTableWarning } from "../consequences/mod.ts";
import { type Context, report } from "../model/mod.ts";
import { attribute, followRollout, settleKept, settleSideRelease } from "../rollout/mod.ts";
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
  context: Context,
  lock: AppLock,
  members: readonly AppMember[],
): Promise<Map<string, string>> {
  const failures: [string, string][] = [];
  for (const step of reverseSteps(members)) {
    await lock.confirm();
    failures.push(
      ...await failuresOf(step, (name) => restore(context, members.find(({ service }) => service === name)!)),
    );
  }
  return new Map(failures);
}

async function restore(context: Context, { app, service, releaseBefore, isPending }: AppMember): Promise<void> {
  const { agent } = context;
  const before = await agent.kept(service);
  const answer = await agent.restoreAppMember(app, service);
  await attribute(context, answer ?? { service });
  // For an unfinished deploy, take the restored release's number from the agent's answer. `releaseBefore` may date from
  // before an earlier interrupted deploy, which this rollback does not undo.
  const release = !isPending ? releaseBefore : answer?.action === "swapping" ? answer.again : answer?.release;
  if (answer?.action === "unchanged") {
    report(context, "release-warning", service, answer.warnings);
    return await context.emit({ kind: "restored", service, release, kept: undefined });
  }
  if (answer !== null) {
    let kept = await settleSideRelease(context, answer);
    if (kept.keep === "exactly-one" && (await agent.restoreAppMember(app, service))?.action === "configured") {
      kept = await settleKept(context, service);
    }
    if (before?.copies !== undefined && kept.copies === undefined) {
      report(context, "copies-dropped", service, droppedTableWarning(service));
    }
    return await context.emit({ kind: "restored", service, release, kept });
  }
  if (before !== null) await followRollout(context, service);
  if (!isPending) return await context.emit({ kind: "new-service-stopped", service });
  const hasFiles = before?.holders.some(({ hasData }) => hasData) ?? false;
  const hasSecrets = (await agent.secrets(service)).length > 0;
  await context.emit({ kind: "new-service-removed", service, hasFiles, hasSecrets });
}

import { counted, nameList } from "../../../lib/base/mod.ts";
import type { AppMember } from "../../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../../lib/service/agent_client/mod.ts";
import { say } from "../../terminal/stderr.ts";
import { warn } from "../../terminal/warn.ts";
import type { AppOptions, AppPreview } from "./preview_app.ts";

/** Prints the steps of a deploy, and the services that it skips, adopts or leaves behind. */
export function sayPlan(app: string, plan: AppPreview, members: readonly AppMember[], { prune }: AppOptions): void {
  const { steps, unchanged, left, services } = plan;
  const label = (name: string): string => services.get(name)!.action === "create" ? `${name} (new)` : name;
  if (members.some(({ isPending }) => isPending)) {
    say(`${app}: the last deploy did not finish. If this one fails, it takes back only its own changes`);
  }
  say(`${app}: ${steps.flat().length} of ${counted(services.size, "service")} to deploy`);
  for (const [index, step] of steps.entries()) say(`  ${index + 1}. ${step.map(label).join(", ")}`);
  if (unchanged.length > 0) say(`  unchanged: ${unchanged.join(", ")}`);
  const joining = [...services].filter(([name, { action }]) =>
    action !== "create" && !members.some(({ service, isKept }) => service === name && isKept)
  );
  if (joining.length > 0) {
    say(`  already deployed, and now joining the application: ${joining.map(([name]) => name).join(", ")}`);
  }
  if (left.length > 0) {
    say(
      prune
        ? `  to remove: ${left.join(", ")}`
        : `  no longer in the folder: ${left.join(", ")} (--prune removes ${left.length === 1 ? "it" : "them"})`,
    );
  }
  warn(unchanged.flatMap((name) => services.get(name)!.kept!.problems.map((problem) => `${name}: ${problem}`)));
}

/** Returns the summary line of a successful deploy. */
export function outcomeText(app: string, { steps, left }: AppPreview, { prune }: AppOptions): string {
  const parts = [
    ...steps.length > 0 ? [`${counted(steps.flat().length, "service")} changed`] : [],
    ...prune && left.length > 0 ? [`${nameList(left)} removed`] : [],
  ];
  return parts.length === 0 ? `${app} is up to date` : `${app} is deployed: ${parts.join(", ")}`;
}

/** Builds the output of `--json`. Each `release` in it is the service's current release. */
export async function planJson(
  agent: AgentClient,
  app: string,
  { steps, left, services }: AppPreview,
  { dryRun, prune }: AppOptions,
  failures: ReadonlyMap<string, string> = new Map(),
): Promise<object> {
  const fleet = await agent.fleet();
  return {
    app,
    dryRun: dryRun === true,
    steps,
    services: [...services].map(([service, { action, changes, prepared }]) => ({
      service,
      action,
      package: prepared.built.sha256,
      release: fleet.services.find(({ name }) => name === service)?.release ?? null,
      changes,
    })),
    left,
    pruned: prune && failures.size === 0 ? left : [],
    failures: Object.fromEntries(failures),
  };
}

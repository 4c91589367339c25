/**
 * The steps that `cell rollback` and `cell secret` share for a service that is deployed to a single node, not managed
 * by the cluster.
 */
import { CellError, didYouMean, onOption } from "../../base/mod.ts";
import type { KeepAnswer, KeptRelease } from "../../service/agent_api/mod.ts";
import { type AgentClient, keptNames, sayingWhere } from "../../service/agent_client/mod.ts";
import { warnOfPorts, warnOfUnchangedNodes } from "../consequences/mod.ts";
import { type Context, type RepeatOutcome, report, type SettleOptions } from "../model/mod.ts";
import { followRelease, othersBeside } from "./follow_progress.ts";

/**
 * Returns a service's releases on the node of `agent`, newest first. Throws NOT_FOUND, with similar names or the nodes
 * that have the service.
 */
export function requireReleases(agent: AgentClient, service: string, on: string | undefined): Promise<KeptRelease[]> {
  return sayingWhere(service, on, async () => {
    const releases = await agent.releases(service);
    if (releases.length > 0) return releases;
    const { node, services } = await agent.status();
    const names = services.map(({ name }) => name);
    if (!names.includes(service)) {
      const near = didYouMean(service, [...names, ...await keptNames(agent)].filter((name) => name !== service));
      throw new CellError("NOT_FOUND", `no service named ${service} is kept, or deployed here.${near}`);
    }
    throw new CellError("NOT_FOUND", `the cluster's records of ${service} do not count on ${node}. Deploy it again.`);
  });
}

/**
 * Like `settleRelease`, but on one node. Returns the service's state, or undefined with `detach`.
 * Throws ABORTED if the release was undone.
 */
export async function settleOnNode(
  context: Context,
  { id: _, ...answer }: KeepAnswer,
  { detach, on }: SettleOptions,
): Promise<{ up: number; isStopped: boolean } | undefined> {
  const { agent } = context;
  const { service, release } = answer;
  report(context, "release-warning", service, answer.warnings);
  if (on === undefined) await warnOfUnchangedNodes(context, service);
  const sha256 = (await agent.releases(service)).find(({ number }) => number === release)?.package ?? null;
  const emitOutcome = (up: number | null, undone: RepeatOutcome["undone"]) =>
    context.emit({ kind: "release-outcome", outcome: { ...answer, package: sha256, up, undone } });
  if (detach) {
    await emitOutcome(null, null);
    const text = `${service}: release ${release} is recorded; see cell status${onOption(on)}`;
    return void report(context, "detached", service, text);
  }
  const { node, services } = await agent.status();
  const { state, up: upBefore = 0 } = services.find(({ name }) => name === service) ?? {};
  // Do not wait for a roll-out if the command changed nothing. The wait would report the failure of an earlier release.
  const last = answer.action === "unchanged"
    ? undefined
    : await followRelease(context, answer, on).catch(async (error: Error) => {
      if (error instanceof CellError && error.code === "ABORTED") {
        await emitOutcome(null, { release, node, reason: error.message.split("\n")[0] });
      }
      throw error;
    });
  if (answer.action !== "unchanged") await othersBeside(agent, answer);
  await warnOfPorts(context, service);
  const up = last?.up ?? upBefore;
  await emitOutcome(up, null);
  return { up, isStopped: state === "stopped" };
}

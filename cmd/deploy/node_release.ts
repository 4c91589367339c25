/**
 * The steps that `cell rollback` and `cell secret` share for a service that is deployed to a single node, not managed
 * by the cluster.
 */
import type { KeepAnswer, KeptRelease } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, keptNames, sayingWhere, unlessTooOld } from "../../lib/service/agent_client/mod.ts";
import { CellError, counted, didYouMean } from "../../lib/base/mod.ts";
import { onNode, onOption } from "../options/on_node_option.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { warnOfPorts } from "./lost_port_warnings.ts";
import { warnOfUnchangedNodes } from "./other_deployments.ts";

/** The options of a command that makes a release. */
export interface SettleOptions {
  readonly detach?: true | undefined;
  readonly json?: true | undefined;
  readonly on?: string | undefined;
}

/**
 * Returns a service's releases on the node of `agent`, newest first. Throws NOT_FOUND, with similar names or the nodes
 * that have the service, and FAILED_PRECONDITION if the agent is too old.
 */
export function requireReleases(agent: AgentClient, service: string, on: string | undefined): Promise<KeptRelease[]> {
  return sayingWhere(service, on, async () => {
    const releases = await unlessTooOld(agent.releases(service));
    if (releases !== undefined && releases.length > 0) return releases;
    const { node, services } = await agent.status();
    const names = services.map(({ name }) => name);
    if (!names.includes(service)) {
      const near = didYouMean(service, [...names, ...await keptNames(agent)].filter((name) => name !== service));
      throw new CellError("NOT_FOUND", `no service named ${service} is kept, or deployed here.${near}`);
    }
    if (releases === undefined) throw tooOldFor(node, "a service that is not kept");
    throw new CellError("NOT_FOUND", `the cluster's records of ${service} do not count on ${node}. Deploy it again.`);
  });
}

/** The error for an agent that lacks a method. */
export function tooOldFor(node: string, what: string): CellError {
  const advice = "Install this binary there, then: cell restart nucleus";
  return new CellError("FAILED_PRECONDITION", `the agent of ${node} is too old to do this for ${what}. ${advice}`);
}

/**
 * Like `settleRelease`, but on one node. Returns a description of the instances, or undefined if the caller has nothing
 * left to print. Throws ABORTED if the release was undone.
 */
export async function settleOnNode(
  agent: AgentClient,
  { id: _, ...answer }: KeepAnswer,
  { detach, json, on }: SettleOptions,
): Promise<string | undefined> {
  const { service, release } = answer;
  const { othersBeside, settle } = await import("./node_target.ts");
  warn(answer.warnings);
  if (on === undefined) await warnOfUnchangedNodes(agent, service);
  const sha256 = (await agent.releases(service)).find(({ number }) => number === release)?.package ?? null;
  const print = async (up: number | null, undone: object | null) =>
    json && await printJson({ ...answer, package: sha256, up, undone });
  if (detach) {
    await print(null, null);
    return void say(`${service}: release ${release} is recorded; see cell status${onOption(on)}`);
  }
  const { node, services } = await agent.status();
  const { state, up: upBefore = 0 } = services.find(({ name }) => name === service) ?? {};
  // Do not wait for a roll-out if the command changed nothing. The wait would report the failure of an earlier release.
  const last = answer.action === "unchanged"
    ? undefined
    : await settle(agent, answer, on).catch(async (error: Error) => {
      if (error instanceof CellError && error.code === "ABORTED") {
        await print(null, { release, node, reason: error.message.split("\n")[0] });
      }
      throw error;
    });
  if (answer.action !== "unchanged") await othersBeside(agent, answer);
  await warnOfPorts(agent, service);
  const up = last?.up ?? upBefore;
  await print(up, null);
  return json ? undefined : `${state === "stopped" ? "stopped" : `${counted(up, "instance")} up`}${onNode(on)}`;
}

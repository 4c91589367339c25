/** Warnings for a service that is deployed by hand on several nodes. Each node has variables, secrets and releases of its own. */
import { nameList } from "../../base/mod.ts";
import type { DeployRequest, ServiceGuards } from "../../service/agent_api/mod.ts";
import { type AgentClient, askNodes } from "../../service/agent_client/mod.ts";
import { type Context, report } from "../model/mod.ts";
import { guardWarnings, VARIABLE_PREFIX } from "./change_summary.ts";

/** A service's variable names, secret names, access list and sandbox on one node. */
interface Deployment {
  readonly node: string;
  readonly isDeployed: boolean;
  readonly variables: readonly string[];
  readonly secrets: readonly string[];
  readonly guards: ServiceGuards | null;
}

/** After a change on the node of `agent` only, warns that other nodes also have the service. */
export async function warnOfUnchangedNodes(context: Context, service: string): Promise<void> {
  const { deployedOn } = await context.agent.whereabouts(service);
  if (deployedOn.length === 0) return;
  const advice = `To change it there, add --on ${deployedOn[0]}`;
  const text = `${service} is also deployed on ${nameList(deployedOn)}, where nothing changes. ${advice}`;
  report(context, "also-deployed-elsewhere", service, text);
}

/**
 * Before a `--spread` deploy, warns of variables and secrets that the service has on its current nodes but will lack on
 * `newNodes`.
 */
export async function warnOfBareNodes(
  context: Context,
  { service, env }: DeployRequest,
  newNodes: readonly string[],
): Promise<void> {
  const { agent } = context;
  if (newNodes.length === 0) return;
  const { deployedOn } = await agent.whereabouts(service);
  const all = await deploymentsOn(agent, service, [...deployedOn, ...newNodes]);
  // Do not warn of existing variables if the command line gives variables, because those replace the variables on every
  // node.
  const others = all.filter(({ isDeployed }) => isDeployed).map((one) => env ? { ...one, variables: [] } : one);
  const gaps = all.filter(({ node }) => newNodes.includes(node))
    .map(({ node, secrets }) => ({ node, lacking: namesBeyond(others, [...secrets, ...Object.keys(env ?? {})]) }));
  for (const [lacking, same] of Map.groupBy(gaps, (gap) => gap.lacking)) {
    if (lacking === undefined) continue;
    const advice = "--spread copies no variables or secrets: give them with --env and cell secret set, or use --keep";
    const text = `${service} starts on ${nameList(same.map(({ node }) => node))} without ${lacking}. ${advice}`;
    report(context, "starts-without-variables", service, text);
  }
}

/**
 * Before a service that was deployed node by node comes under the cluster's management, warns that it will lose the
 * variables, secrets, access list and sandbox that it has only on other nodes.
 */
export async function warnOfTakeoverLosses(
  context: Context,
  { service, env }: DeployRequest,
  after: ServiceGuards,
): Promise<void> {
  const { agent } = context;
  const { deployedOn } = await agent.whereabouts(service);
  if (deployedOn.length === 0) return;
  const all = await deploymentsOn(agent, service, deployedOn);
  const own = all.find(({ node }) => !deployedOn.includes(node));
  // Warn of each node that loses its access list or sandbox. The change summary reports that for one node only: this
  // node, or else the only other node with the service.
  if (own?.isDeployed || deployedOn.length > 1) {
    for (const { node, guards } of all) {
      const texts = guardWarnings(`${service} on ${node}`, guards, { ...after, ...own?.guards });
      report(context, "protection-lost", service, texts);
    }
  }
  // No further warning is needed if the service is not deployed on this node. The agent then fetches the other nodes'
  // settings, and refuses the deploy if it cannot.
  if (!own?.isDeployed) return;
  const silent = deployedOn.filter((name) => !all.some(({ node }) => node === name));
  if (silent.length > 0) {
    const what = "variables, secrets, [cell.access] and [cell.capsid]";
    const text = `${service} loses any ${what} that it has only on ${nameList(silent)}, which did not report them`;
    report(context, "guards-unknown", service, text);
  }
  const lost = namesBeyond(all, [...own.variables, ...own.secrets, ...Object.keys(env ?? {})]);
  if (lost !== undefined) {
    const text = `${service} loses ${lost}. The cluster gets the variables and secrets of ${own.node}`;
    report(context, "settings-lost", service, text);
  }
}

/**
 * Describes the variables and secrets that are not in `known`: `A and B, which it has on bob`. Undefined if there are
 * none.
 */
function namesBeyond(deployments: readonly Deployment[], known: readonly string[]): string | undefined {
  const found = deployments.flatMap(({ node, variables, secrets }) =>
    [...variables, ...secrets].filter((name) => !known.includes(name)).map((name) => ({ node, name }))
  );
  if (found.length === 0) return undefined;
  const listOf = (part: "node" | "name") => nameList([...new Set(found.map((one) => one[part]))].sort());
  return `${listOf("name")}, which it has on ${listOf("node")}`;
}

/**
 * Queries the service's deployments on this node and on `nodes`. Nodes that do not answer are skipped, because a
 * warning must not fail a deploy.
 */
export async function deploymentsOn(
  agent: AgentClient,
  service: string,
  nodes: readonly string[],
): Promise<Deployment[]> {
  const members = (await agent.members()).filter(({ name, isSelf }) => isSelf || nodes.includes(name));
  const answers = await askNodes(members, async (other, { name: node }): Promise<Deployment> => {
    const [[release], secrets, guards] = await Promise.all([
      other.releases(service),
      other.secrets(service),
      other.guards(service),
    ]);
    // To list the variables, preview a deploy of the same code without any: it would remove each of them.
    const preview = release && await other.previewDeploy({ service, package: release.package, mode: "swap", env: {} });
    const keys = preview?.changes.map(({ key }) => key).filter((key) => key.startsWith(VARIABLE_PREFIX)) ?? [];
    const variables = keys.map((key) => key.slice(VARIABLE_PREFIX.length)).filter((name) => name !== "*");
    return { node, isDeployed: release !== undefined, variables, secrets: secrets.map(({ name }) => name), guards };
  });
  return answers.flatMap(({ value }) => value ?? []);
}

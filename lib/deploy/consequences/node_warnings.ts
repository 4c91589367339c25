import { ANYONE, nameList } from "../../base/mod.ts";
import type { ServiceConfig } from "../../package/mod.ts";
import { askNodes } from "../../service/agent_client/mod.ts";
import { type Context, queryAdvice, report } from "../model/mod.ts";

/**
 * After a deploy to several nodes, reports each distinct warning of the nodes once, such as an unenforced limit or a
 * lost port.
 */
export async function warnOfNodes(
  context: Context,
  service: string,
  nodes: readonly { nodeId: string }[],
): Promise<void> {
  const members = (await context.agent.members()).filter(({ id }) => nodes.some(({ nodeId }) => nodeId === id));
  // Nodes that do not answer are skipped, so that fetching warnings cannot fail a successful release.
  const answers = await askNodes(members, async (other) => {
    const [sandbox, ports] = await Promise.all([other.sandboxWarnings(service), other.portNews(service)]);
    return ports === null ? sandbox : [...sandbox, ports];
  });
  const all = answers.flatMap(({ member, value = [] }) => value.map((line) => ({ line, node: member.name })));
  for (const [line, same] of Map.groupBy(all, (one) => one.line)) {
    report(context, "node-warning", service, `${service} on ${nameList(same.map(({ node }) => node))}: ${line}`);
  }
}

/** Warns if a service lost ports in its last change, or was restarted to regain them. */
export async function warnOfPorts(context: Context, service: string): Promise<void> {
  const question = `whether ${service} has lost a port`;
  const warning = await queryAdvice(context, service, question, context.agent.portNews(service));
  if (warning !== null) report(context, "port-lost", service, `${service}: ${warning}`);
}

/**
 * Warns if a service that is meant for strangers or other clusters is offered to nobody. It asks `nodes`, or without them
 * the node that has taken the deploy.
 */
export async function warnOfNoOffer(
  context: Context,
  service: string,
  { allow, isPublic }: ServiceConfig,
  nodes?: readonly { nodeId: string }[],
): Promise<void> {
  if (!isPublic && !allow?.includes(ANYONE)) return;
  if (nodes === undefined) {
    const warning = await queryAdvice(
      context,
      service,
      `whether ${service} is offered`,
      context.agent.offerNews(service),
    );
    if (warning !== null) report(context, "not-offered", service, `${service}: ${warning}`);
    return;
  }
  const members = (await context.agent.members()).filter(({ id }) => nodes.some(({ nodeId }) => nodeId === id));
  for (const { member, value } of await askNodes(members, (other) => other.offerNews(service))) {
    if (value) report(context, "not-offered", service, `${service} on ${member.name}: ${value}`);
  }
}

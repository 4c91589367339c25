import { type MemberNode, unfitness } from "./fleet_membership.ts";
import { place } from "./placement.ts";
import type { Move, Sizing } from "./record_types.ts";
import { type ChoiceContext, reportsOf } from "./service_plan.ts";

/** The label of a node with a public gateway. */
export const PUBLIC_LABEL = "_public";

/** Whether visitors arrive at a node. */
export function isPublicNode({ labels }: Pick<MemberNode, "labels">): boolean {
  return labels[PUBLIC_LABEL] !== undefined;
}

/**
 * Returns the pin that starts a new service with `[cell.data]` on a public node, where its visitors arrive, or else on
 * a node that stays up. There is none if any node has files of the service, or no node is better than another. A pin is
 * used because older nodes follow it too.
 */
export function firstDataPins(service: string, sizing: Sizing, author: MemberNode, context: ChoiceContext): Move[] {
  const hasFiles = reportsOf(service, context).values().some(({ status }) => status.hasData || status.copy);
  if (!sizing.hasCopies || hasFiles) return [];
  const fitting = [...context.membership.values()]
    .filter((node) => node.isLive && unfitness(node, sizing.where, [author]) === undefined);
  const hasPublicNode = fitting.some(isPublicNode);
  if (!hasPublicNode && fitting.every(context.staysUp)) return [];
  const nodes = fitting.filter(hasPublicNode ? isPublicNode : context.staysUp);
  return place({ service, spread: "node", pins: [] }, nodes, 1, context.sha256).map((node) => ({ node, replicas: 1 }));
}

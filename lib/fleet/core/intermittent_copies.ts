/**
 * A failover prefers a copy on a machine that stays up. Nodes count absences differently, and two that each chose the
 * other would wait for ever. So the owner publishes its view beforehand, and all nodes rank the copies by that.
 */
import { ByteWriter, tolerating } from "../../base/mod.ts";
import type { Extensions, ExtensionType } from "./extensions.ts";
import type { ChoiceContext, IntermittentCopies, Plan } from "./service_plan.ts";

/** The statement of an owner: the ids of the followers that come and go. Its key is the service. */
export const INTERMITTENT_COPIES: ExtensionType = {
  name: "intermittent-copies",
  version: 1,
  signers: "managers",
};
/** The maximum number of nodes in a statement. */
const NODES_MAX = 8;

/** Publishes the statement of node `self` if it owns the service's data, and otherwise withdraws it. */
export function publishIntermittentCopies(
  extensions: Extensions,
  { service, reports }: Plan,
  self: string,
  { staysUp }: ChoiceContext,
): void {
  const followers = reports.get(self)?.status.copy?.state === "owner"
    ? [...reports.values()].filter(({ node, status }) => node.id !== self && status.copy !== undefined)
    : [];
  const ids = followers.flatMap(({ node }) => staysUp(node) ? [] : node.id).sort().slice(0, NODES_MAX);
  const payload = new ByteWriter().hex(ids.join("")).finish();
  // Without a free slot a failover has no preference.
  tolerating(["RESOURCE_EXHAUSTED"], () => extensions.write(INTERMITTENT_COPIES, service, payload));
}

/** Reads the statements about a service. */
export function readIntermittentCopies(extensions: Extensions, service: string): IntermittentCopies {
  const statements = extensions.read(INTERMITTENT_COPIES, service);
  return new Map(statements.map(({ writer, body }) => [writer, body.payload.toHex().match(/.{32}/g) ?? []]));
}

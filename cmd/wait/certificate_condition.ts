import { UsageError, wildcardOf } from "../../lib/base/mod.ts";
import type { PublicNodeStatus } from "../../lib/service/agent_api/mod.ts";
import { GO_PUBLIC, PublicNodes } from "../domains/public_nodes.ts";
import type { Condition } from "./condition.ts";

/** Every public node serves a valid certificate for `host`. */
export function certificateCondition(host: string): Condition {
  return {
    text: `${host} has its certificate`,
    async obstacle() {
      await using found = await PublicNodes.connect();
      if (found.silent.length > 0) return found.silent[0];
      if (found.nodes.length === 0) return `no public gateway runs. ${found.offNote}${GO_PUBLIC}`;
      return found.nodes.map(({ status }) => certificateObstacle(host, status, new Date())).find(Boolean);
    },
  };
}

/** Returns why one node serves no valid certificate for `host`. Throws UsageError if the host can never have one. */
export function certificateObstacle(
  host: string,
  { node, domains, isLoaded }: Pick<PublicNodeStatus, "node" | "domains" | "isLoaded">,
  now: Date,
): string | undefined {
  const domain = domains.find((one) => one.host === host) ?? domains.find((one) => one.host === wildcardOf(host));
  if (domain === undefined) return "no service publishes it in [cell.http] hosts. See cell domains";
  if (domain.certificate === "plain") {
    throw new UsageError(`no authority certifies ${host}: it is served as plain HTTP`);
  }
  if (domain.expiresAt === null || domain.expiresAt <= now) return domain.error ?? `${node} is still ordering it`;
  return isLoaded ? undefined : `the gateway of ${node} has not loaded it yet`;
}

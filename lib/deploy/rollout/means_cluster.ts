import { UsageError } from "../../base/mod.ts";
import { type AgentClient, findKept } from "../../service/agent_client/mod.ts";

/**
 * Whether a command about `service` applies to all nodes, because the cluster manages the service. Throws UsageError
 * for such a service with `--on`: the command would act on all nodes although the user named one.
 */
export async function meansCluster(agent: AgentClient, service: string, on: string | undefined): Promise<boolean> {
  if (await findKept(agent, service) === null) return false;
  if (on === undefined) return true;
  throw new UsageError(
    `${service} is kept by the cluster, so this is done on all nodes: leave out --on. ` +
      `To take it off one node: cell move ${service} ${on} NODE, or cell drain ${on}`,
  );
}

/**
 * Creates the cluster's Raft store, which decides which node owns the data of a service with `[cell.data]`.
 * The store's code loads on demand, since most deploys do not need it.
 */
import { MINUTE } from "../../base/mod.ts";
import { connectToAgent } from "../../service/agent_client/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";
import { type Context, type DeployContext, report } from "../model/mod.ts";
import { startRole } from "../packages/mod.ts";

const FOUNDING_MS_MAX = 5 * MINUTE;

/** Creates the cluster's Raft store if there is none, and tells the user that `service` needs it. */
export async function provideStore(context: DeployContext, service: string): Promise<void> {
  const announce = (name: string): void => {
    const text = `${service} needs the store, which decides who owns its data: founding it on ${name}`;
    report(context, "store-founding", service, text);
  };
  const remote = context.remote?.client;
  // The deploy may go through the agent of another node.
  await using agent = await connectToAgent();
  const node = remote === undefined
    ? await foundStore({ ...context, agent }, context.storeRole(), announce)
    : await remote.call("foundStore", [], { timeoutMs: FOUNDING_MS_MAX }) as string;
  if (!node) return;
  if (remote !== undefined) announce(node);
  const text = "the store is founded. It has three members whenever the cluster has three nodes";
  report(context, "store-founded", service, text);
}

/**
 * Creates the store if the cluster has none, and returns the node of its first member. It reads the home, so it must
 * run on a node.
 */
export async function foundStore(
  context: Context,
  role: RoleEntry,
  announce?: (node: string) => void,
): Promise<string | undefined> {
  const { foundAutomaticStore } = await import("../../store/mod.ts");
  return await foundAutomaticStore(context.agent, role.name, async ({ id, name, isSelf }, variables) => {
    announce?.(name);
    await using agent = await connectToAgent({ node: isSelf ? undefined : id });
    await startRole({ ...context, agent }, role, { variables });
  });
}

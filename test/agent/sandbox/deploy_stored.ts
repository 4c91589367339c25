import { buildPackage } from "../../../lib/package/mod.ts";
import { connectToAgent } from "../../../lib/service/agent_client/mod.ts";
import type { NodeMachine } from "../harness/mod.ts";

/** Deploys a package without sandbox settings, as earlier releases of Cell built it. It sees the whole machine. */
export async function deployStored(
  machine: NodeMachine,
  file: string,
  env: Record<string, string> = {},
): Promise<void> {
  const { service, sha256 } = await buildPackage(file);
  await using agent = await connectToAgent();
  await agent.deploy({ service, package: sha256, mode: "deploy", env });
  await machine.untilUp(service, 1);
}

import type { NamedRelease } from "../../service/agent_api/mod.ts";
import { connectToAgent } from "../../service/agent_client/mod.ts";
import { hasAgent } from "../peers/mod.ts";

/** KEY/SERVICE if `text` is the name that `--as` gave a service on the node; else undefined. */
export function renamedService(text: string, present: readonly NamedRelease[]): string | undefined {
  const origin = present.find(({ name }) => name === text.trim().toLowerCase())?.origin;
  return origin && origin.service !== text.trim().toLowerCase() ? `${origin.authority}/${origin.service}` : undefined;
}

/** Returns this node's releases, or none if no agent runs. */
export async function ownReleases(): Promise<readonly NamedRelease[]> {
  if (!hasAgent()) return [];
  await using agent = await connectToAgent();
  return await agent.origins();
}

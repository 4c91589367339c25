import { CellError, onNode } from "../../base/mod.ts";
import { connectToAgent } from "../../service/agent_client/mod.ts";
import { type Context, type PreviewedRelease, RolloutError } from "../model/mod.ts";
import { settleSideRelease } from "./follow_rollout.ts";

/**
 * Undoes a single service's release that has passed its trial and then failed. Returns a clause about the outcome for
 * each node on which it had replaced another release.
 */
export async function undoRelease(context: Context, release: PreviewedRelease): Promise<string[]> {
  const { preview, nodePreviews, built: { service, sha256 } } = release;
  // A deploy that has only changed the number of instances has no release of its own to undo.
  const replacing = [...nodePreviews ?? [[undefined, preview] as const]].filter(([, { isNew, changes }]) =>
    !isNew && changes.some(({ key }) => key === "package" || key.startsWith("env."))
  );
  return await Promise.all(replacing.map(async ([node]) => {
    const where = onNode(node);
    try {
      await using other = node === undefined ? undefined : await connectToAgent({ node });
      const there = { ...context, agent: other ?? context.agent };
      const answer = await there.agent.undoRelease(service, sha256);
      await settleSideRelease(there, answer);
      return `the deploy was undone${where}, and release ${answer.again} runs again`;
    } catch (error) {
      if (!(error instanceof CellError || error instanceof RolloutError)) throw error;
      return `the deploy could not be undone${where}: ${error.message}`;
    }
  }));
}

import { CellError, hasReason, mapConcurrent, SECOND, shortened } from "../../base/mod.ts";
import type { HistoryEntry } from "../../service/agent_api/mod.ts";
import { type AgentClient, answeringMembers, askNodes } from "../../service/agent_client/mod.ts";
import { type Context, SERVICES_AT_ONCE } from "../model/mod.ts";
import { checkoutOf, gitOutput } from "../rollout/mod.ts";
import type { Draft } from "./draft.ts";

/** A node that is silent for longer does not hold the deploy up. */
const ANSWER_MS_MAX = 2 * SECOND;
const SUBJECT_LENGTH_MAX = 80;

/** Refuses to replace a release by one from an ancestor of its commit, as `git push` does, unless with `force`. */
export async function checkNewerCommits({ agent }: Context, { services, options }: Draft): Promise<void> {
  const updates = (options.force ? [] : services).flatMap(({ action, source, built: { service } }) => {
    const checkout = action === "update" && typeof source === "string" ? checkoutOf(source) : undefined;
    return checkout === undefined ? [] : [{ service, checkout }];
  });
  const entries = await mapConcurrent(updates, SERVICES_AT_ONCE, ({ service }) => runningCommit(agent, service));
  const compared = new Set<string>();
  for (const [index, { service, checkout }] of updates.entries()) {
    const { commit, user = "somebody" } = entries[index] ?? {};
    // The hash is another person's text, and must not become an option of git.
    if (commit === undefined || !/^[0-9a-f]{40,64}$/.test(commit.hash)) continue;
    // The services of an application mostly run the same commit.
    if (compared.has(commit.hash + checkout)) continue;
    compared.add(commit.hash + checkout);
    const counts = await gitOutput(checkout, ["rev-list", "--left-right", "--count", `HEAD...${commit.hash}`]);
    if (!/^0\s+[1-9]/.test(counts ?? "")) continue;
    throw new CellError(
      "FAILED_PRECONDITION",
      `${service} runs a newer commit than yours: ${user} deployed ${commit.hash.slice(0, 7)} ` +
        `(${
          shortened(commit.subject, SUBJECT_LENGTH_MAX)
        }). Nothing was changed. Merge it first, or go back with --force`,
    );
  }
}

/** Finds the entry of the deploy that brought the running code. A rollback or a new secret repeats an earlier release. */
async function runningCommit(agent: AgentClient, service: string): Promise<HistoryEntry | undefined> {
  const releases = (await agent.kept(service))?.releases ?? [];
  const numbers = releases.filter((one) => one.package === releases[0]!.package)
    .flatMap(({ number, again }) => [number, again ?? number]);
  if (numbers.length === 0) return undefined;
  const ask = (node: AgentClient) => node.releaseCommit(service, numbers);
  const others = answeringMembers(await agent.members()).filter(({ isSelf }) => !isSelf);
  const own = await ask(agent).catch((error: unknown) => {
    // An agent of the previous version lacks the method.
    if (hasReason(error, "no-method")) return null;
    throw error;
  });
  const entries = [own, ...(await askNodes(others, ask, ANSWER_MS_MAX)).map(({ value }) => value)];
  return entries.flatMap((entry) => entry ?? []).sort((one, other) => one.at.getTime() - other.at.getTime()).at(-1);
}

import { answerWithin, SECOND, toCellError } from "../../../lib/base/mod.ts";
import type { MemberStatus } from "../../../lib/store/client/mod.ts";
import type { Program } from "../../command/command.ts";
import { withStore } from "../kv/open_store.ts";
import { isOnNode } from "./resolve_member.ts";

/** The timeout for asking the store, which must not delay the removal of a stolen node. */
const ASK_MS_MAX = 2 * SECOND;

/**
 * Fetches the store's members now, while all nodes can still answer. Returns a function that gives the warnings for
 * removing a node.
 */
export async function lossWarnings(program: Pick<Program, "roles">): Promise<(node: { id: string }) => string[]> {
  const asking = withStore(program, (store) => store.ask("members"), { timeout: ASK_MS_MAX })
    .catch((error) => toCellError(error).code === "NOT_FOUND" ? [] : undefined);
  const members = await answerWithin(asking, ASK_MS_MAX);
  return (node) =>
    members === undefined
      ? ["the store did not answer. cell consensus members shows whether this node had one of its members"]
      : lossLines(members, node);
}

function lossLines(members: readonly MemberStatus[], node: { id: string }): string[] {
  const lost = members.filter(({ member }) => isOnNode(member, node));
  if (lost.length === 0) return [];
  const voters = members.filter(({ role }) => role !== "learner");
  const advice = 2 * voters.filter((voter) => !lost.includes(voter)).length > voters.length
    ? `. If cell consensus members still lists it in a minute, remove it: ${
      lost.map(({ member }) => `cell consensus remove ${member}`).join("; ")
    }`
    : ", and has no majority any more. Make a new one of the remaining members: cell consensus recover";
  return [`the store has lost ${lost.length} of its ${members.length} members with this node${advice}`];
}

/**
 * Moves the leadership of an automatic store behind the router that has the majority of its voters. The store depends
 * on that site wherever its leader is. With the leader there, commits and frequent heartbeats do not cross the line.
 */
import { MINUTE, SECOND } from "../../base/mod.ts";
import { connectToAgent } from "../../service/agent_client/mod.ts";
import type { StoreMember } from "../member/mod.ts";
import { nodeOf } from "./automatic_plan.ts";
import type { GroupMembership } from "./group_membership.ts";

/** A member leads at least this long, so that leadership does not return at once to a node that is restarting. */
const REVIEW_MS = 5 * MINUTE;
const ASK_MS_MAX = 10 * SECOND;

/** The facts about a voter that decide whether it should lead. */
export interface PlacedVoter {
  readonly id: string;
  /** See `NodeExposure.router`. */
  readonly router: string | null;
  /** Whether the voter answers, has disk space, and is on a node that stays up. */
  readonly isFit: boolean;
}

/** Returns the fit voters behind one router if they are a majority without `leader`; otherwise none. */
export function betterLeaders(leader: string, voters: readonly PlacedVoter[]): string[] {
  const ownRouter = voters.find(({ id }) => id === leader)?.router;
  const others = voters.filter(({ router, isFit }) => isFit && router !== null && router !== ownRouter);
  const sites = [...Map.groupBy(others, ({ router }) => router).values()];
  return sites.find(({ length }) => 2 * length > voters.length)?.map(({ id }) => id) ?? [];
}

/** Hands leadership to one of the `betterLeaders`, unless an operator has chosen this leader. */
export class LeaderPlacement {
  #reviewAtMs = performance.now() + REVIEW_MS;

  constructor(private readonly member: StoreMember, private readonly membership: GroupMembership) {}

  /** Call it every few seconds. Throws if the agent does not answer or the transfer fails. */
  async check(): Promise<void> {
    const { member } = this;
    const isLeading = member.hasReplica && member.replica.isLeader;
    const voters = isLeading ? member.replica.status().configuration.voters : [];
    const hasChoice = voters.length > 1 && !this.membership.isAppointed;
    if (hasChoice && performance.now() < this.#reviewAtMs) return;
    this.#reviewAtMs = performance.now() + REVIEW_MS;
    if (!hasChoice) return;
    const better = betterLeaders(member.id!, await this.#locate(voters));
    await this.membership.handOver((id) => better.includes(id));
  }

  async #locate(voters: readonly string[]): Promise<PlacedVoter[]> {
    const { links } = this.member;
    await links.refresh();
    await using agent = await connectToAgent({ timeoutMs: ASK_MS_MAX });
    const nodes = await agent.members();
    const exposures = await agent.nodeExposures();
    const intermittent = await agent.intermittentNodes();
    return voters.map((id) => {
      const node = nodeOf(id, nodes);
      const staysUp = node !== undefined && !intermittent.includes(node.id);
      return {
        id,
        router: exposures.find((one) => one.node === node?.name)?.router ?? null,
        isFit: staysUp && links.isAnswering(id) && links.of(id)?.introduction.is_full !== true,
      };
    });
  }
}

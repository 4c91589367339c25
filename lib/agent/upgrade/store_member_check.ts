import { SECOND, toCellError } from "../../base/mod.ts";
import { socketFile } from "../../host/home/mod.ts";
import { dialUnix } from "../../net/mod.ts";
import { createClient, outsideCalls } from "../../rpc/mod.ts";
import type { InstanceStatus } from "../../service/agent_api/mod.ts";
import type { MemberStatus } from "../../store/client/mod.ts";

const STORE = "consensus";
const ANSWER_MS_MAX = 2 * SECOND;

/**
 * Checks whether this node has rejoined the Raft store after a restart. Until then, restarting another voter can lose
 * the quorum.
 */
export class StoreMemberCheck {
  /**
   * The Raft leader's log index at its first answer. The log keeps growing, so the member must only catch up to this
   * index.
   */
  #wantedIndex: number | undefined;

  /** Returns why the member has not rejoined; undefined if it has a leader and has caught up. Never throws. */
  async problem(instances: readonly InstanceStatus[]): Promise<string | undefined> {
    const own = instances.find(({ service, state }) => service === STORE && state === "up");
    if (own === undefined) return "its member of the store does not run";
    try {
      return this.judge(...await outsideCalls(() => askMember(own.instance)));
    } catch (error) {
      return `its member of the store does not answer: ${toCellError(error).message}`;
    }
  }

  /** Like `problem`, for one answer of the store's `members`. `id` identifies this node's member. */
  judge(id: string | undefined, members: readonly MemberStatus[]): string | undefined {
    const leader = members.find(({ role }) => role === "leader");
    const own = members.find(({ member }) => member === id);
    if (leader === undefined || !own?.is_reachable) return "its member of the store is not in touch with a leader";
    this.#wantedIndex ??= leader.log_index;
    return (own.log_index ?? 0) < (this.#wantedIndex ?? 0) ? "its member of the store has not caught up" : undefined;
  }
}

/**
 * Asks the local Raft member for its id and for the leader's view of all members. It dials the instance's socket,
 * because a call by service name could reach another node.
 */
async function askMember(instance: string): Promise<[string | undefined, MemberStatus[]]> {
  await using client = createClient(await dialUnix(socketFile(instance)), { service: STORE });
  const { member } = await client.call("status", [], { timeoutMs: ANSWER_MS_MAX }) as { member?: string };
  return [member, await client.call("members", [], { timeoutMs: ANSWER_MS_MAX }) as MemberStatus[]];
}

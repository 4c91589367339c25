import { join } from "node:path";
import { SECOND, toCellError } from "../../base/mod.ts";
import { runDirectory } from "../../host/home/mod.ts";
import { dialUnix } from "../../net/mod.ts";
import { createClient, outsideCalls } from "../../rpc/mod.ts";
import type { InstanceStatus } from "../../service/agent_api/mod.ts";
import type { MemberStatus } from "../../store/client/mod.ts";

const STORE = "consensus";
const ANSWER_MS_MAX = 2 * SECOND;

/** Tells whether this node's member has rejoined the store. Until then, the restart of another voter can cost the majority. */
export class StoreMemberCheck {
  /** The length of the leader's log when it first answered. The log grows, so a member is measured against this. */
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

/** The member's id, and the members as its leader sees them. A call by the service's name could reach another node. */
async function askMember(instance: string): Promise<[string | undefined, MemberStatus[]]> {
  const client = createClient(await dialUnix(join(runDirectory(), `${instance}.sock`)), { service: STORE });
  try {
    const { member } = await client.call("status", [], { timeoutMs: ANSWER_MS_MAX }) as { member?: string };
    return [member, await client.call("members", [], { timeoutMs: ANSWER_MS_MAX }) as MemberStatus[]];
  } finally {
    await client.close();
  }
}

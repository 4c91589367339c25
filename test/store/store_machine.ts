import type { MemberStatus } from "../../lib/store/role_api.ts";
import { until } from "../harness/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";

/** A machine with a store of several members, each a process. */
export class StoreMachine extends NodeMachine {
  /** Deploys the members, and waits until all have their vote. */
  static async withMembers(count: number): Promise<StoreMachine> {
    const machine = new StoreMachine();
    try {
      await machine.ok(["up"]);
      await machine.ok(["deploy", "consensus", "-i", String(count)]);
      await machine.untilVoters(count);
      return machine;
    } catch (error) {
      await machine[Symbol.asyncDispose]();
      throw error;
    }
  }

  async members(): Promise<MemberStatus[]> {
    const client = await this.connect("consensus");
    try {
      return await client.call("members", []) as MemberStatus[];
    } finally {
      await client.close();
    }
  }

  /** Waits until there are so many members, all with a vote and in reach. */
  async untilVoters(count: number): Promise<MemberStatus[]> {
    let last: unknown;
    return await until(
      async () => {
        const members = last = await this.members().catch((error) => error);
        if (!Array.isArray(members)) return undefined;
        const isWhole = members.length === count && members.some(({ role }) => role === "leader") &&
          members.every(({ role, is_reachable }) => role !== "learner" && is_reachable);
        return isWhole ? members as MemberStatus[] : undefined;
      },
      () => `${count} voters; the last answer was ${Bun.inspect(last)}`,
    );
  }

  /** The process of the leader. */
  async leaderPid(): Promise<number> {
    const leader = await until(
      async () => (await this.members().catch(() => [])).find(({ role }) => role === "leader"),
      "a leader",
    );
    return (await this.instances("consensus")).find(({ instance }) => instance === leader.instance)!.pid!;
  }
}

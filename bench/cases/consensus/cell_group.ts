import type { MemberStatus } from "../../../lib/store/role_api.ts";
import { AgentHome, type CaseContext } from "../../harness/mod.ts";
import { MEMBERS, type StoreGroup, until } from "./store_group_interface.ts";

const SERVICE = "consensus";

/** A group of ours, as a user deploys it: the node agent starts members again that end. */
export class CellGroup implements StoreGroup {
  private constructor(private readonly agent: AgentHome) {}

  static async start(context: CaseContext): Promise<CellGroup> {
    const agent = await AgentHome.up(context);
    await agent.cell("deploy", SERVICE, "--instances", String(MEMBERS));
    const group = new CellGroup(agent);
    await group.untilWhole();
    return group;
  }

  get home(): string {
    return this.agent.home;
  }

  async untilWhole(): Promise<void> {
    await until("all members to have a vote", async () => {
      const members = await this.#members();
      const isWhole = members.length === MEMBERS && members.some(({ role }) => role === "leader") &&
        members.every(({ role, is_reachable }) => role !== "learner" && is_reachable);
      return isWhole || undefined;
    });
  }

  async pids(): Promise<number[]> {
    const leader = await until("a leader", async () => (await this.#members()).find(({ role }) => role === "leader"));
    const instances = await this.agent.instances();
    const isLeader = ({ instance }: { instance: string }) => instance === leader.instance;
    return [...instances.filter(isLeader), ...instances.filter((one) => !isLeader(one))].map(({ pid }) => pid!);
  }

  keeper(): Promise<number> {
    return this.agent.agentPid();
  }

  /** The agent does it. */
  revive(): Promise<void> {
    return Promise.resolve();
  }

  #members(): Promise<MemberStatus[]> {
    return this.agent.askInstance<MemberStatus[]>(`${SERVICE}@1`, "members").catch(() => []);
  }
}

import { counted, nameList } from "../../lib/base/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import type { Condition } from "./condition.ts";

/** At least `count` nodes are alive. */
export function membersCondition(count: number): Condition {
  return {
    text: `${counted(count, "member")} ${count === 1 ? "is" : "are"} alive`,
    async obstacle() {
      await using agent = await connectToAgent();
      const alive = (await agent.members()).filter(({ state }) => state === "alive").map(({ name }) => name);
      if (alive.length >= count) return undefined;
      return `only ${nameList(alive)} ${alive.length === 1 ? "is" : "are"} alive. See cell members`;
    },
  };
}

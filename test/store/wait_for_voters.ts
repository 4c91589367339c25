import type { MemberStatus } from "../../lib/store/role_api.ts";
import { type ClusterNode, until } from "../harness/mod.ts";

/** Waits until the store has voters on these nodes and nowhere else, as `node` sees it. */
export async function untilVoters(node: ClusterNode, ...names: string[]): Promise<void> {
  let last: unknown;
  await until(async () => {
    const { exit, stdout, stderr } = await node.cell(["call", "consensus", "members"]);
    last = exit === 0 ? JSON.parse(stdout) : stderr;
    const members = exit === 0 ? last as MemberStatus[] : [];
    const isWhole = members.every(({ role, is_reachable }) => role !== "learner" && is_reachable);
    return isWhole && members.map((member) => member.node).sort().join() === names.join();
  }, () => `voters on ${names.join()}; the last answer was ${Bun.inspect(last)}`);
}

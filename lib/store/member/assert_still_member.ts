import { CellError } from "../../base/mod.ts";
import type { MemberLink } from "./member_links.ts";
import type { MemberStatus } from "../role_api.ts";

/** Throws DATA_LOSS if the leader's member list does not contain member `id`. */
export async function assertStillMember(id: string, others: readonly MemberLink[]): Promise<void> {
  for (const { client } of others) {
    const members = await client.call("members", []).catch(() => []) as MemberStatus[];
    const isFromLeader = members.some(({ role }) => role === "leader");
    if (!isFromLeader || members.some(({ member }) => member === id)) continue;
    throw new CellError("DATA_LOSS", `member ${id} was removed from the store.`);
  }
}

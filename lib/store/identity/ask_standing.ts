import { olderStanding } from "../../base/mod.ts";
import { unlessTooOld } from "../../service/agent_client/mod.ts";
import type { MemberStanding, StoreStatus } from "../role_api.ts";

/** Asks a member of any version for its standing. */
export async function askStanding(
  member: { call(method: string, args: []): Promise<unknown> },
): Promise<MemberStanding> {
  const standing = await unlessTooOld(member.call("standing", [])) as MemberStanding | undefined;
  if (standing !== undefined) return standing;
  const status = await member.call("status", []) as StoreStatus;
  return { status, ...olderStanding(status.warnings) };
}

import { CellError } from "../../base/mod.ts";
import { MEMBER_ID_BYTES_MAX } from "./membership_limits.ts";

/**
 * The id of a Raft member, in printable ASCII without spaces. It identifies one log, so a machine that loses its log
 * needs a new id.
 */
export type MemberId = string;

/** Throws INVALID_ARGUMENT unless a member may have this name. */
export function checkMemberId(id: MemberId): void {
  if (/^[\x21-\x7e]+$/.test(id) && id.length <= MEMBER_ID_BYTES_MAX) return;
  const expected = `expected 1 to ${MEMBER_ID_BYTES_MAX} printable ASCII characters without spaces`;
  throw new CellError("INVALID_ARGUMENT", `naming a member: ${JSON.stringify(id.slice(0, 200))}; ${expected}`);
}

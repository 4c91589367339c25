/**
 * Compares a copy with the other followers before it takes over, if it has had no owner since its agent started. Its
 * disk may then come from an image that is too young for the store to know (`progress.ts`). Every in-sync follower has
 * all answered writes, so one that is not ahead confirms that this copy has them too.
 */
import { SECOND } from "../../base/mod.ts";
import type { Standing } from "./core/mod.ts";
import { firstVerdict, followersIn } from "./follower_points.ts";
import type { OwnerRecord, Position } from "./owner_record.ts";
import type { ReplicaPorts } from "./ports.ts";
import { isBefore, positionOf } from "./progress.ts";

/** How long a copy waits for a follower, which may have just booted too. One that answers later keeps its files. */
const ASK_MS_MAX = 3 * SECOND;

/** Asks the followers in `record`. This copy's follower must be paused. */
export async function findStanding(ports: ReplicaPorts, record: OwnerRecord): Promise<Standing> {
  const own = positionOf(ports.disk.state!, await ports.disk.position());
  if (own === undefined) return "unconfirmed";
  const judge = (other: Position, node: string): Standing | undefined => compare(own, other, ports.mayRunOn(node));
  return await firstVerdict(ports, followersIn(record), ASK_MS_MAX, judge) ?? "unconfirmed";
}

/** Returns undefined if the other copy decides nothing. */
function compare(own: Position, other: Position, mayOtherRun: boolean): Standing | undefined {
  // That node is no follower any more. It may be a retired image, which is behind all others.
  if (other.checksum === "") return undefined;
  // Each link reads its own batches, so equal files can have different counters, and different files the same one.
  if (other.checksum === own.checksum || isBefore(other, own)) return "confirmed";
  return isBefore(own, other) && mayOtherRun ? "behind" : undefined;
}

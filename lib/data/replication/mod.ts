/**
 * Primary-backup replication with a set of in-sync copies, as in PacificA and Kafka. The Raft store holds that
 * set; no write passes through it. The store, the disk, the network and the clock are injected through `ports.ts`, so
 * the simulator can run this code.
 *
 * **A write is confirmed when all in-sync copies have it** (`owner.ts`). The worker's gate asks for a *ticket*. Each
 * `CopyLink` sends a batch that was read after the ticket was issued, and the ticket is confirmed when every copy has
 * synced its batch.
 *
 * **Several pieces and batches are in flight** (`pipeline.ts`). They are numbered, and a follower stores none after a
 * missing or failed one.
 *
 * **The set changes by compare-and-swap** (`owner_record.ts`). Writes wait for a new copy even before the owner adds
 * it, and for a lost copy until the owner has removed it. While the outcome of a swap is unknown, writes wait for the
 * copies of both sets. A set without followers forbids a failover, so the owner proposes it only after it has heard the
 * store since its last follower fell silent, and withdraws it if no answer comes. Followers never take over against it,
 * because they cannot know whether the owner has answered alone.
 *
 * **Only an in-sync copy takes over** (`core/`). It first stops accepting batches, so the old owner can confirm
 * nothing more. Then it raises the epoch. The lease keeps the old owner from answering reads.
 *
 * **Data is *reserved* for its owner while no other node is to take over** (`reservation.ts`): with manual failover,
 * with `copies = 1`, without a node for a second copy, or with `stay_up` where a failover could help no visitor. The
 * owner then needs no lease. It keeps the record on its own disk, where it changes the set and raises the epoch, and
 * updates the store when that answers. Each step of a transition is safe if the next never comes:
 *
 *     to reserve:  the store forbids a failover ▶ the disk gets the reservation ▶ the worker loses its deadline
 *     to end it:   the lease is held ▶ the disk loses the reservation ▶ the worker has a deadline ▶ the store allows it
 *     to move:     the worker has ended ▶ the copies have all ▶ the disk loses the reservation ▶ the store says so
 *
 * An owner that is cut off also confirms a ticket if its folder still equals the copies (`silent_copies.ts`). It can
 * then read after a restart, even if its writes need a follower.
 *
 * Only `cell data takeover` overrides a reservation. The old owner stops when a copy, the store or gossip shows it a
 * later epoch.
 *
 * **A disk image looks like a crash to its owner**, so the owner logs the positions that it sends (`sent_log.ts`). If a
 * follower is beyond that log, the owner does not start (`disk_reset.ts`). If it has already started, the follower sets
 * its history aside before it follows. Without a reservation, a crashed owner recovers from a follower anyway, and
 * `firstUnusedEpoch` reveals an image of a stopped one. An image of a follower looks like a copy that has missed only
 * unconfirmed batches, so the record says how far each copy has come (`progress.ts`). A copy behind that does not own.
 * A younger image needs a boot, so a copy that has had no owner since its agent started asks the other followers first,
 * and gives way to one that is ahead (`standing.ts`). If none answers, the record notes the failover as *unconfirmed*, and
 * each copy that may be ahead of it keeps the files that it overwrites, and reports them.
 * An owner that is restored with its memory skips these checks, so it also compares checksums (`recent_batches.ts`).
 * The record has an extract of the logs for followers that return late (`recorded_spans.ts`), and a former owner keeps the
 * followers' progress for the case that the store goes back with one of them.
 *
 * **Invariants.**
 * - Each copy in the record's set has every confirmed write on its disk. The exception is an owner with two other
 *   copies, which skips its own disk sync. So after a crash it does not resume as the owner, and catches up as a
 *   follower. Only such an owner lets its program put off syncs (`sync_deferral.ts`).
 * - A batch that lacks an unprotected file is completed only while the record forbids a failover. That mark stays until
 *   all followers have the file (`unprotected_mark.ts`). The worker learns of the file, and fails its calls.
 * - A copy accepts no batch of an epoch below the highest that it has seen.
 * - Files that may hold writes which the owner lacks are set aside before a batch changes them.
 */
export {
  type CopyState,
  counterOfOwner,
  type HistoryPoint,
  isReserved,
  type LostWrites,
  type OwnerRecord,
  type Position,
  type Span,
} from "./owner_record.ts";
export type { Owner } from "./owner.ts";
export type * from "./ports.ts";
export { Replica } from "./replica.ts";
export { reservationOf } from "./reservation.ts";

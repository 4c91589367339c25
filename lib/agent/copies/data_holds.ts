import { once } from "node:events";
import { holdsWithin, MINUTE, SECOND } from "../../base/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { Ownership } from "../ownership/mod.ts";
import type { LocalCopy } from "./data_status.ts";
import type { Transfers } from "./transfers.ts";

/**
 * How long a command waits for this node to become the owner of a service's data. A lost owner's lease may have to
 * expire first. The time to verify the local copy does not count.
 */
const OWN_MS_MAX = 25 * SECOND;
/**
 * The maximum time for which a data command keeps a failing service's data on this node. Without a limit, a command
 * that waits at a prompt would keep the service from moving.
 */
const PINNED_MS_MAX = 5 * MINUTE;

/** Keeps a `Hold` until a command's call has `ended`; see `DataApi.holdData`. */
export async function* holdData(
  { service, replica }: LocalCopy,
  ownership: Ownership,
  transfers: Pick<Transfers, "backedUp">,
  ended: AbortSignal,
): AsyncGenerator<boolean, void, void> {
  const hold = outsideCalls(() => ownership.hold(service));
  const timer = setTimeout(() => {
    hold.unpin();
    outsideCalls(() => ownership.review(service));
  }, PINNED_MS_MAX).unref();
  try {
    let untilMs = performance.now() + OWN_MS_MAX;
    await holdsWithin(Infinity, () => {
      if (replica.isPreparing && replica.problem === undefined) untilMs = performance.now() + OWN_MS_MAX;
      return ownership.owns(service) || performance.now() >= untilMs;
    }, { signal: ended });
    yield ownership.owns(service);
    if (!ended.aborted) await once(ended, "abort");
  } finally {
    clearTimeout(timer);
    hold.unpin();
    // Keep owning the data until the files that the command has pushed are backed up. Only the owner makes backups,
    // and a stopped service's data has no owner after the hold ends.
    outsideCalls(() => void transfers.backedUp(service).then(hold.end));
  }
}

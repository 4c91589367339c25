/**
 * The lock of an application is a lease on each of several nodes. Every command asks the nodes in the same order, and
 * releases its leases at the first refusal. Two commands exclude each other if one node answers both.
 *
 * Rejected alternatives: a lock in the store, which most clusters do not have; and a majority, which would block
 * deploys to a cluster of two while one node is off.
 */
import { CellError, SECOND } from "../../../base/mod.ts";

/** How long a lease lasts without renewal, as after its command or agent has died. */
export const APP_LEASE_MS = 30 * SECOND;
/** The maximum number of leases that one node grants at a time. */
const LEASES_MAX = 1000;

/**
 * Takes, renews or releases an application's lease on one node. Resolves to the name of the node through which another
 * command holds it, or else to "", also if the node is unreachable.
 */
export type LeaseClaim = (isWanted: boolean) => Promise<string>;

/** The leases that this node has granted. */
export class AppLeases {
  readonly #leases = new Map<string, { token: string; node: string; untilMs: number }>();

  constructor(private readonly nowMs: () => number) {}

  /** Takes, renews or releases a lease. Returns "", or the name of the node through which another command holds it. */
  claim(app: string, token: string, node: string, isWanted: boolean): string {
    for (const [name, { untilMs }] of this.#leases) if (untilMs <= this.nowMs()) this.#leases.delete(name);
    const lease = this.#leases.get(app);
    if (lease !== undefined && lease.token !== token) return lease.node;
    this.#leases.delete(app);
    if (!isWanted) return "";
    if (this.#leases.size >= LEASES_MAX) {
      throw new CellError(
        "RESOURCE_EXHAUSTED",
        `locking ${app}: ${LEASES_MAX} applications are being deployed already`,
      );
    }
    this.#leases.set(app, { token, node, untilMs: this.nowMs() + APP_LEASE_MS });
    return "";
  }
}

/** See `AppsApi.lockApp`. `nodes` lists the nodes to ask, in their order. Throws ABORTED if the leases have run out. */
export async function* holdLock(
  nodes: () => readonly LeaseClaim[],
  heartbeats: AsyncIterable<unknown>,
  nowMs: () => number,
): AsyncGenerator<string | null, void, void> {
  const claimAll = (isWanted: boolean) => Promise.all(nodes().map((claim) => claim(isWanted)));
  let untilMs: number | undefined;
  try {
    for await (const _ of heartbeats) {
      const startMs = nowMs();
      if (startMs >= (untilMs ?? Infinity)) {
        throw new CellError("ABORTED", `the command was silent for ${APP_LEASE_MS / SECOND} s`);
      }
      let owner = "";
      // Ignore refusals while renewing: a node that has just come online may briefly grant its lease to a waiting
      // command.
      if (untilMs !== undefined) await claimAll(true);
      else for (const claim of nodes()) owner ||= await claim(true);
      if (owner === "") untilMs = startMs + APP_LEASE_MS;
      else await claimAll(false);
      yield owner || null;
    }
  } finally {
    await claimAll(false);
  }
}

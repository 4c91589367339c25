import { CellError } from "../../base/mod.ts";
import { type Lease, noLease, orderedName } from "./leases.ts";
import type { State } from "./state.ts";

/**
 * Checks which leases a caller may use during one command or call: its own, or all if it is an admin of all keys.
 * Without rules, every caller is such an admin.
 */
export class LeaseAccess {
  #isAdmin: boolean | undefined;

  constructor(private readonly state: Pick<State, "leases" | "permissions">, private readonly caller: string) {}

  allows(lease: Lease): boolean {
    return lease.owner === this.caller || (this.#isAdmin ??= this.state.permissions.isAdmin(this.caller));
  }

  /** Throws NOT_FOUND if there is no such lease, and PERMISSION_DENIED if the caller may not use it. */
  assert(id: number): void {
    const lease = this.state.leases.get(orderedName(id));
    if (lease === undefined) throw noLease(id);
    if (this.allows(lease)) return;
    throw new CellError("PERMISSION_DENIED", `lease ${id} belongs to ${lease.owner}: get one of your own`);
  }
}

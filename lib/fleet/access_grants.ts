import type { ExtensionType } from "./core/mod.ts";
import type { FleetView } from "./fleet_view.ts";

/** A person's grant, or its removal. `lib/agent/rights` writes and reads them. */
export const ACCESS_GRANT: ExtensionType = { name: "access-grant", since: "0.5.0", version: 1, signers: "managers" };

/** Names one version of a person's grant. */
export interface GrantVersion {
  readonly name: string;
  /** The highest number counts, and of two equal ones the removal. */
  readonly number: number;
  readonly isRemoval: boolean;
}

/** Whether anybody has ever had a grant. If not, no release is confined. */
export function hasHadGrants(view: FleetView): boolean {
  return view.extensions.read(ACCESS_GRANT).length > 0;
}

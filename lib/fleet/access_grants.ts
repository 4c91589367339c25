import type { ExtensionType } from "./core/mod.ts";
import type { FleetView } from "./fleet_view.ts";

/** A person's grant, or its removal. `lib/agent/rights` writes and reads them. */
export const ACCESS_GRANT: ExtensionType = { name: "access-grant", since: "0.5.0", version: 1, signers: "managers" };

/** Whether anybody has ever had a grant. If not, no release is confined. */
export function hasHadGrants(view: FleetView): boolean {
  return view.extensions.read(ACCESS_GRANT).length > 0;
}

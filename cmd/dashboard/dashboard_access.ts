import { askGatewayListener } from "../../lib/agent/health/mod.ts";
import { CellError, formatAddress, HOUR } from "../../lib/base/mod.ts";
import { type TemporaryToken, temporaryToken } from "../../lib/gateway/access/mod.ts";

/** How long the link of `cell dashboard` works. */
export const LINK_MS = 1 * HOUR;

/** The address of a dashboard, and a token for it. */
export interface DashboardAccess {
  readonly host: string;
  readonly port: number;
  readonly token: string;
  readonly expiresAtMs: number;
}

/** Makes a token for the dashboard of this node's gateway. Throws like `gatewayAddress`. */
export async function grantDashboard(): Promise<DashboardAccess> {
  return { ...await gatewayAddress(), ...dashboardToken(LINK_MS) };
}

/** Throws FAILED_PRECONDITION if this node has no gateway that listens for HTTP. */
export async function gatewayAddress(): Promise<Pick<DashboardAccess, "host" | "port">> {
  const listener = await askGatewayListener();
  if (listener === undefined) {
    throw new CellError(
      "FAILED_PRECONDITION",
      "opening the dashboard: no gateway listens for HTTP on this node. Start one with: cell deploy gateway. " +
        "If one runs, `cell call gateway status` says why its port is closed",
    );
  }
  const { host, port } = listener;
  return { host, port };
}

/** Makes a token that may observe and call all services, as the dashboard does. */
export function dashboardToken(ttlMs: number): TemporaryToken {
  return temporaryToken({ name: "cell dashboard", services: ["*"], observes: true }, ttlMs);
}

/** The link that opens a dashboard. The page takes the token out of the browser's address and history. */
export function dashboardUrl({ host, port, token }: DashboardAccess): string {
  return `http://${formatAddress(host, port)}/?token=${token}`;
}

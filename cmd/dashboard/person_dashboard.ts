/**
 * The dashboard of a person with a grant. The gateway trusts this machine's requests without a token, and serves every
 * site by its Host. So the person's connections end at a relay, which passes on only requests with the person's token.
 */
import { formatAddress } from "../../lib/base/mod.ts";
import { temporaryToken } from "../../lib/gateway/access/mod.ts";
import type { Admission } from "../../lib/service/agent_api/mod.ts";
import { type DashboardAccess, dashboardToken, gatewayAddress, LINK_MS } from "./dashboard_access.ts";

/** The headers that the dashboard's page needs. */
const PASSED_HEADERS = ["authorization", "content-type", "accept"];

/** Opens the relay, and makes a token for the person's services. Disposing of the result ends both. */
export async function openPersonDashboard({ grant, services }: Admission): Promise<DashboardAccess & Disposable> {
  const gateway = await gatewayAddress();
  const called = grant.level === "deploy" ? services : [];
  const terms = { name: `cell dashboard of ${grant.name}`, services: called, observes: false, sees: services };
  const pass = grant.level === "admin" ? dashboardToken(LINK_MS) : temporaryToken(terms, LINK_MS);
  const relay = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    idleTimeout: 0,
    fetch({ url, method, headers, body, signal }) {
      const { pathname, search } = new URL(url);
      const isPage = method === "GET" && /^\/(?:_cell\/page\/[\w.]+)?$/.test(pathname);
      if (!isPage && headers.get("authorization") !== `Bearer ${pass.token}`) {
        return Response.json({ error: { code: "UNAUTHENTICATED", message: "open the link of cell dashboard" } }, {
          status: 401,
        });
      }
      const passed = [...headers].filter(([name]) => PASSED_HEADERS.includes(name));
      const target = `http://${formatAddress(gateway.host, gateway.port)}${pathname}${search}`;
      return fetch(target, { method, headers: passed, body, signal, redirect: "manual", decompress: false });
    },
  });
  return {
    host: relay.hostname!,
    port: relay.port!,
    token: pass.token,
    expiresAtMs: pass.expiresAtMs,
    [Symbol.dispose](): void {
      pass[Symbol.dispose]();
      void relay.stop(true);
    },
  };
}

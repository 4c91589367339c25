import { expect } from "bun:test";
import type { ClusterNode } from "../../../harness/mod.ts";
import type { StoredThing } from "./check_interface.ts";

/** The variables with which the gateway is deployed. */
export const GATEWAY_SETTINGS: readonly string[] = [
  "GATEWAY_HTTP=127.0.0.1:0",
  "GATEWAY_CONSUL=false",
  "GATEWAY_DNS=false",
  "GATEWAY_TOKENS=true",
];

/** For each token the status of a call of `door`, and that of the metrics. */
const STATUSES = { caller: [200, 403], stranger: [403, 403], observer: [403, 200], revoked: [401, 401] };

async function statusesOf(node: ClusterNode, tokens: Record<string, string>): Promise<object> {
  const { http } = await node.call<{ http: string }>("gateway", "status");
  const statuses: Record<string, number[]> = {};
  for (const [name, token] of Object.entries(tokens)) {
    const headers = { authorization: `Bearer ${token}` };
    const call = await fetch(`http://${http}/door/open`, { method: "POST", headers });
    if (call.ok) expect(await call.json()).toBe("welcome");
    statuses[name] = [call.status, (await fetch(`http://${http}/metrics`, { headers })).status];
  }
  return statuses;
}

/** `keys/gateway-ID.token`, and the deployed role `gateway` with its settings. */
export const gatewayTokens: StoredThing = {
  title: "the gateway's tokens open what they opened, and a revoked one opens nothing",
  async make(node) {
    await node.deploy("door", 'export const open = (): string => "welcome";');
    await node.ok(["deploy", "gateway", ...GATEWAY_SETTINGS.flatMap((setting) => ["--env", setting])]);
    const create = (...args: string[]) =>
      node.json<{ token: string; id: string }>(["gateway", "token", "create", "--json", ...args]);
    const revoked = await create("--service", "*", "--observe");
    await node.ok(["gateway", "token", "revoke", revoked.id]);
    const tokens = {
      caller: (await create("--service", "door", "--rate", "50", "--ttl", "30d", "--name", "the app")).token,
      stranger: (await create("--service", "other")).token,
      observer: (await create("--observe")).token,
      revoked: revoked.token,
    };
    const list = () => node.json<object[]>(["gateway", "token", "ls", "--json"]);
    const before = await list();
    expect(await statusesOf(node, tokens)).toEqual(STATUSES);

    return async () => {
      expect(await list()).toMatchObject(before);
      expect(await statusesOf(node, tokens)).toEqual(STATUSES);
    };
  },
};

import { answerWithin, MS, SECOND } from "../../base/mod.ts";
import { ownerOf } from "../../host/home/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { Finding, InstanceStatus } from "../../service/agent_api/mod.ts";
import { openService } from "../../service/mod.ts";

/** The name of the gateway's role, and its usual name as a service. */
export const GATEWAY = "gateway";
const STORE = "consensus";
const STORE_MS_MAX = 750 * MS;
const GATEWAY_FIRST_MS_MAX = 1 * SECOND;
/** The timeout for asking a gateway again, after which its last findings are used. */
const GATEWAY_MS_MAX = 300 * MS;

/** Asks this node's gateway for its findings, and remembers them for the times when it is too busy to answer. */
export class GatewayFindings {
  #known: { readonly pid: InstanceStatus["pid"]; readonly findings: Finding[] } | undefined;

  async ask(instances: readonly InstanceStatus[]): Promise<Finding[]> {
    const running = instances.find(({ service, state }) => service === GATEWAY && state === "up") ??
      ownerOf({ service: GATEWAY, number: undefined });
    if (running === undefined) return [];
    const pid = running.pid ?? null;
    const known = this.#known?.pid === pid ? this.#known.findings : undefined;
    const findings = await askWithin(GATEWAY, known === undefined ? GATEWAY_FIRST_MS_MAX : GATEWAY_MS_MAX);
    if (findings !== undefined) this.#known = { pid, findings };
    return findings ?? known ?? [];
  }
}

/** The findings of this node's member of the store. A node without a member asks nobody. */
export async function storeFindings(instances: readonly InstanceStatus[]): Promise<Finding[]> {
  if (!instances.some(({ service, state }) => service === STORE && state === "up")) return [];
  return await askWithin(STORE, STORE_MS_MAX) ?? [];
}

/** Returns undefined if the call fails or times out, because a health check must still answer. */
function askWithin(role: string, timeoutMs: number): Promise<Finding[] | undefined> {
  return answerWithin(outsideCalls(() => ask(role, timeoutMs)), timeoutMs).catch(() => undefined);
}

async function ask(role: string, timeoutMs: number): Promise<Finding[]> {
  await using client = openService(role, { timeoutMs });
  // Skip a user's service that only has the role's name.
  if ((await client.schema()).role !== role) return [];
  const findings = await client.call("findings", []) as Finding[];
  return findings.map((finding) => ({ ...finding, service: finding.service ?? role }));
}

import type { InstanceStatus } from "../../service/agent_api/mod.ts";
import { MS, SECOND } from "../../base/mod.ts";
import { ownerOf } from "../../host/home/mod.ts";
import { roleWarnings } from "./role_warnings.ts";

const GATEWAY = "gateway";
const FIRST_ANSWER_MS_MAX = 1 * SECOND;
/**
 * The timeout for asking the gateway, after which its last warnings are used. The agent's whole health answer must take
 * under a second.
 */
const ANSWER_MS_MAX = 300 * MS;
/** Matches the gateway warnings that need a repair. A listener without TLS is the operator's choice. */
const PROBLEM = /^(?:\w+ is off: |a proxy forwards )/;

/**
 * Reports the listeners that the gateway could not open, and a proxy that publishes it without tokens. The gateway is
 * up in both cases, so this reads its warnings.
 */
export class GatewayProblems {
  #known: { readonly pid: InstanceStatus["pid"]; readonly lines: string[] } | undefined;

  /** Returns one line per problem; empty unless `service` is the gateway. */
  async of(service: string, instances: readonly InstanceStatus[]): Promise<string[]> {
    if (service !== GATEWAY) return [];
    const running = instances.find((instance) => instance.service === GATEWAY && instance.state === "up") ??
      ownerOf({ service, number: undefined });
    if (running === undefined) return [];
    const pid = running.pid ?? null;
    const known = this.#known?.pid === pid ? this.#known.lines : undefined;
    const warnings = await roleWarnings(GATEWAY, known === undefined ? FIRST_ANSWER_MS_MAX : ANSWER_MS_MAX);
    const lines = warnings?.filter((warning) => PROBLEM.test(warning));
    if (lines !== undefined) this.#known = { pid, lines };
    return lines ?? known ?? [];
  }
}

import type { InstanceStatus } from "../../service/agent_api/mod.ts";
import { MS, SECOND } from "../../base/mod.ts";
import { ownerOf } from "../../host/home/mod.ts";
import { roleWarnings } from "./role_warnings.ts";

const GATEWAY = "gateway";
const FIRST_ANSWER_MS_MAX = 1 * SECOND;
/** The gateways of all nodes wait one second for the agent's whole answer. A late gateway keeps its last warnings. */
const ANSWER_MS_MAX = 300 * MS;
/** The warnings that ask for a repair. A listener without TLS is the operator's choice. */
const PROBLEM = /^(?:\w+ is off: |a proxy forwards )/;

/**
 * Knows the listeners that the gateway could not open, and whether a proxy publishes it without tokens. It is up in both cases,
 * so only its warnings tell.
 */
export class GatewayProblems {
  #known: { readonly pid: InstanceStatus["pid"]; readonly lines: string[] } | undefined;

  /** One line a problem, none for another service. */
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

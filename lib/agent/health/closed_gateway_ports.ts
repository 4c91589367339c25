import type { InstanceStatus } from "../../service/agent_api/mod.ts";
import { SECOND } from "../../base/mod.ts";
import { roleWarnings } from "./role_warnings.ts";

const GATEWAY = "gateway";
const ANSWER_MS_MAX = 1 * SECOND;

/** Knows the listeners that the deployed gateway could not open. It is up without them, so only its warnings tell. */
export class ClosedGatewayPorts {
  #known: { readonly pid: InstanceStatus["pid"]; readonly lines: string[] } | undefined;

  /** One line a listener, none for another service. Each process is asked until it has opened them all. */
  async closed(service: string, instances: readonly InstanceStatus[]): Promise<string[]> {
    const running = instances.find((instance) => instance.service === GATEWAY && instance.state === "up");
    if (service !== GATEWAY || running === undefined) return [];
    const known = this.#known?.pid === running.pid ? this.#known.lines : undefined;
    if (known?.length === 0) return known;
    const lines = (await roleWarnings(GATEWAY, ANSWER_MS_MAX))?.filter((warning) => /^\w+ is off: /.test(warning));
    if (lines !== undefined) this.#known = { pid: running.pid, lines };
    return lines ?? known ?? [];
  }
}

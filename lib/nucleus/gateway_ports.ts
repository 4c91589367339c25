import type { InstanceStatus } from "../agent_api/mod.ts";
import { answerWithin, SECOND } from "../base/mod.ts";
import { outsideCalls } from "../rpc/mod.ts";
import { openService } from "../service/mod.ts";

const GATEWAY = "gateway";
const ANSWER_MS_MAX = 1 * SECOND;

/** Knows the listeners that the deployed gateway could not open. It is up without them, so only its warnings tell. */
export class GatewayPorts {
  #known: { readonly pid: InstanceStatus["pid"]; readonly lines: string[] } | undefined;

  /** One line a listener, none for another service. Each process is asked until it has answered once. */
  async closed(service: string, instances: readonly InstanceStatus[]): Promise<string[]> {
    const running = instances.find((instance) => instance.service === GATEWAY && instance.state === "up");
    if (service !== GATEWAY || running === undefined) return [];
    if (this.#known?.pid === running.pid) return this.#known.lines;
    const lines = await answerWithin(outsideCalls(askGateway), ANSWER_MS_MAX).catch(() => undefined);
    if (lines !== undefined) this.#known = { pid: running.pid, lines };
    return lines ?? [];
  }
}

async function askGateway(): Promise<string[]> {
  const client = openService(GATEWAY, { timeoutMs: ANSWER_MS_MAX });
  try {
    // A user's service may have the name.
    if ((await client.schema()).role !== GATEWAY) return [];
    const { warnings } = await client.call("status", []) as { warnings: string[] };
    return warnings.filter((warning) => /^\w+ is off: /.test(warning));
  } finally {
    await client.close();
  }
}

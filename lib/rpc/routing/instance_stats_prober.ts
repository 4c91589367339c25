import { answerWithin, hashText, MS } from "../../base/mod.ts";
import type { ServerStats } from "../call_conventions/mod.ts";
import type { Pool } from "./pool/mod.ts";
import { wait } from "./retry/cancellable_wait.ts";

/** An instance that has not answered after this time is left out. */
const ANSWER_MS_MAX = 250 * MS;

/**
 * Probes a service's instances through the reserved method `stats`, without calling any of the service's own methods.
 */
export class InstanceProber {
  constructor(private readonly pool: Pool) {}

  /**
   * Picks an instance as for a call, but requests only its statistics. The balancer records this as a call whose
   * latency is the round trip plus the instance's reported call latency.
   */
  async probe(): Promise<void> {
    const { balancer, clock } = this.pool.traffic;
    const connection =
      this.pool.pick(undefined, this.pool.endpointSet.isKeyed ? hashText(`${Math.random()}`) : undefined) ??
        await this.pool.acquire({ method: undefined });
    if (connection === undefined) return;
    const { client } = connection;
    const beganAt = performance.now();
    balancer.begin(connection, clock.now());
    const answered = client.stats().then(async () => {
      const workMs = client.load.latencyMicros / 1000;
      connection.report(client.load.inFlight + connection.inFlight, workMs, clock.now());
      connection.measure(performance.now() - beganAt + workMs, clock.now());
      await wait(Math.min(workMs, ANSWER_MS_MAX), "probing", undefined);
    });
    const ended = answered.then(() => "served" as const, () => "withdrawn" as const);
    await answerWithin(ended.then((outcome) => balancer.end(connection, outcome, clock.now())), ANSWER_MS_MAX);
  }

  /** Fetches the counters of the connected instances, by name. Instances that do not answer quickly are omitted. */
  async stats(): Promise<Map<string, ServerStats>> {
    const answers = await Promise.all(this.pool.endpointSet.usable.map(async ({ name, client }) => {
      const stats = await answerWithin(client.stats(), ANSWER_MS_MAX).catch(() => undefined);
      return stats === undefined ? [] : [[name, stats] as const];
    }));
    return new Map(answers.flat());
  }
}

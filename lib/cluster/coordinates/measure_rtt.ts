import type { PeerApi } from "../peer_api/mod.ts";

/** The number of calls to time. The first call may include connecting, and any call may be queued. */
const CALLS = 5;

/** The round trip to another agent in milliseconds: the fastest of some calls. Throws what a call throws. */
export async function measureRtt(agent: Pick<PeerApi, "probe">): Promise<number> {
  let fastestMs = Infinity;
  for (let call = 0; call < CALLS; call++) {
    const sentAtMs = performance.now();
    await agent.probe();
    fastestMs = Math.min(fastestMs, performance.now() - sentAtMs);
  }
  return fastestMs;
}

import { type CellError, notStartedError, withReason } from "../../../base/mod.ts";
import type { Pool } from "../pool/mod.ts";

/** Returns an error if a call cannot meet its deadline and so should not be sent; otherwise undefined. */
export function checkDeadline(
  { traffic }: Pool,
  what: string,
  method: string,
  leftMs = Infinity,
): CellError | undefined {
  const latency = traffic.methods.get(method);
  if (latency === undefined || !latency.cannotFinishIn(leftMs, traffic.clock.now())) return undefined;
  traffic.counters.hopeless++;
  const [left, fastest] = [leftMs, latency.fastestMs].map((ms) => `${Number(ms.toPrecision(3))} ms`);
  const message = `${what}: it was not sent, because ${left} are left and its fastest recent answer took ${fastest}`;
  return withReason(notStartedError("DEADLINE_EXCEEDED", message), { kind: "late" });
}

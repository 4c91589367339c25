/**
 * Events: the publisher knows no receiver.
 *
 *     cell up
 *     cell deploy examples/yields.ts
 *     cell call yields scan
 *     cell publish yield-found protocol=aave amountUsd:=5
 *     cell call yields totals
 */
import { context, event, method } from "cell";

type Found = { protocol: string; amountUsd: number };

/** An exported event is no method. Usually it stands in another service than its handlers. */
export const found = event<Found>("yield-found");

/** Publishes two findings. It returns when both are on disk. */
export async function scan(): Promise<void> {
  await found({ protocol: "aave", amountUsd: 100 });
  await found({ protocol: "curve", amountUsd: 20 });
}

const sums: Record<string, number> = {};
const counted = new Set<string>();

/** The findings of one protocol arrive in order, and each at least once. */
export const count = method({ on: "yield-found", shardBy: "protocol" }, ({ protocol, amountUsd }: Found) => {
  const id = context().event?.id ?? crypto.randomUUID();
  // A real service keeps the id in the same transaction as the sum.
  if (counted.has(id)) return;
  counted.add(id);
  sums[protocol] = (sums[protocol] ?? 0) + amountUsd;
});

/** The sum of each protocol that this instance has counted. */
export function totals(): Record<string, number> {
  return sums;
}

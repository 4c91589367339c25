import { expect, test } from "bun:test";
import { MIB, SECOND } from "../../base/mod.ts";
import type { Random } from "../../base/sim/mod.ts";
import { forEachFixedSeed, mutateBytes, mutateValue, seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { decodeRules, encodeRules } from "../../service/scaling_rules/mod.ts";
import { type Demand, encodeDemand } from "./core/demand_record.ts";
import { NearCluster } from "./core/testing/near_cluster.ts";
import { effectivePolicy } from "./effective_policy.ts";

const REPLICAS_MAX = 4;
const AMOUNTS = { cpu: 0.5, inFlight: 1, rps: 100, memory: 50 * MIB, custom: 1 };
const CAUSE = { node: "55555555", rate: 50, from: "00000000", beforeMs: 240, afterMs: 4 };
const DEMAND: Required<Demand> = {
  ...{ calm: AMOUNTS, alarm: { ...AMOUNTS }, p99Ms: 9, slowPerSecond: 0, latencyMs: 2, weight: 1 },
  ...{ serving: 1, extra: 0, wanted: 1, room: 9 },
  ...{ isUnknown: false, isChanging: false, isCrashLooping: false, isAsking: true },
  near: { isEligible: true, replica: { state: "running", cause: CAUSE }, callers: [{ node: "22222222", rate: 50 }] },
};
const TARGETS = { cpuTarget: 0.5, rpsTarget: 100, p99TargetMs: 50, memoryTargetBytes: 99 * MIB, cooldownMs: SECOND };

function sometimesDamaged(bytes: Uint8Array, random: Random): Uint8Array {
  return random.withProbability(0.3) ? mutateBytes(bytes, random) : bytes;
}

test("odd scaling rules and odd demand and near records keep the other nodes within the maximum", async () => {
  await forEachFixedSeed(seedCount(2, 20, 2000), (random) => {
    const written = { ...mutateValue({ ...TARGETS, timeZone: "UTC" }, random), minReplicasAt: { "08-18": 2 } };
    const { rules } = decodeRules(sometimesDamaged(encodeRules({ rules: written }), random));
    const settings = { mode: "auto", rules, replicas: 1, minReplicas: 1, maxReplicas: REPLICAS_MAX } as const;
    const cluster = new NearCluster(effectivePolicy(settings, new Date(0)));
    for (let round = 0; round < 10; round++) {
      cluster.oddRecords.set("sfo", sometimesDamaged(encodeDemand(mutateValue(DEMAND, random)), random));
      const instances = cluster.run(6, { tokyo: 50 }).filter((city) => city !== "sfo");
      expect(instances).toContain("fsn");
      expect(instances.length).toBeLessThanOrEqual(REPLICAS_MAX);
    }
  });
}, SOAK_LIMIT_MS);

import { expect, test } from "bun:test";
import { AGENT_SCHEMA } from "../../service/agent_api/mod.ts";
import { effectivePolicy } from "./effective_policy.ts";
import { assertRulesFit } from "./rule_checks.ts";

test("a CPU target may use all cores of the node, and no more", () => {
  const check = (cpuTarget: number) => () =>
    assertRulesFit({ cpuTarget }, { schema: AGENT_SCHEMA, maxReplicas: 4, cores: 2 });
  expect(check(2)).not.toThrow();
  expect(check(2.5)).toThrow('cpu_target: expected at most 200% on a node with 2 cores, such as "70%", found "250%"');
});

test("the maximum is 10 unless the minimum is greater, and the number that was asked for is the minimum", () => {
  const bounds = (replicas: number, minReplicas?: number) => {
    const { min, max } = effectivePolicy(
      { mode: "auto", rules: {}, replicas, minReplicas, maxReplicas: undefined },
      new Date(),
    );
    return [min, max];
  };
  expect([bounds(1), bounds(3), bounds(3, 0), bounds(12, 12)]).toEqual([[1, 10], [3, 10], [0, 10], [12, 12]]);
});

import { expect, test } from "bun:test";
import { type ImportRules, planImport } from "./plan_import.ts";

const GENERATED = { generatedSecrets: ["KEY"] };

test.each<[string, "private" | "committed" | "none", boolean, Partial<ImportRules>, string]>([
  ["a value is taken", "committed", false, {}, "set set"],
  ["a secret that is set stays", "private", true, {}, "kept set"],
  ["--replace replaces it", "private", true, { replace: true }, "set set"],
  ["a secret without a value is missing, unless it is set", "none", true, { replace: true }, "kept missing"],
  ["a generated secret keeps a private value", "private", false, GENERATED, "set set"],
  ["a generated secret drops a committed value", "committed", false, GENERATED, "generated generated"],
  ["--all keeps that too", "committed", false, { ...GENERATED, all: true }, "set set"],
  ["a stage generates its own", "private", false, { ...GENERATED, isStage: true }, "generated generated"],
  ["existing data may need an earlier one", "private", false, { ...GENERATED, hasData: true }, "generated generated"],
  ["a generated secret in use is not split", "private", true, { ...GENERATED, all: true }, "kept kept"],
  ["--replace alone spares it", "private", true, { ...GENERATED, replace: true }, "kept kept"],
  ["--all --replace replaces it", "private", true, { ...GENERATED, all: true, replace: true }, "set set"],
])("%s", (_, source, hasFirst, rules, states) => {
  const plan = planImport(
    ["db", "web"].map((name) => ({
      service: name,
      name,
      needed: ["KEY"],
      existing: hasFirst && name === "db" ? ["KEY"] : [],
    })),
    () => source === "none" ? undefined : { value: "old", from: ".env:1", isPrivate: source === "private" },
    { generatedSecrets: [], isStage: false, all: false, replace: false, ...rules },
  );
  expect(plan.map(({ state }) => state).join(" ")).toBe(states);
});

test.each(
  [
    [[], false, "missing"],
    [["KEY"], false, "generated"],
    [["KEY"], true, "set"],
  ] as const,
)("a placeholder with the generated secrets %j and --all %j is %s", (generatedSecrets, all, state) => {
  const receiver = { service: "web", name: "web", needed: ["KEY"], existing: [] };
  const found = { value: "changethis", from: ".env:1", isPrivate: true };
  expect(planImport([receiver], () => found, { generatedSecrets, isStage: false, all, replace: false }))
    .toMatchObject([{ state }]);
});

import { expect, test } from "bun:test";
import { parseConditions, unmetCondition, withBuiltInLabels } from "./mod.ts";

test("conditions are read in any case and spacing, and come out sorted and once", () => {
  expect(parseConditions(["Region != EU", "disk==ssd, gpu = 'a100'", "disk=ssd"]))
    .toEqual(["disk=ssd", "gpu=a100", "region!=eu"]);
});

test("a malformed condition is refused with an example", () => {
  for (const text of ["", "disk", "disk=", "=ssd", "a=b=c", "disk=s sd", "disk>1", "a=b,", "é=1", "a=\x1b[2J"]) {
    expect(() => parseConditions([text]), text).toThrow("expected a condition such as disk=ssd");
  }
});

test("conditions that contradict each other are refused", () => {
  expect(() => parseConditions(["disk=ssd", "disk=hdd"])).toThrow("no node can meet both disk=hdd and disk=ssd");
  expect(() => parseConditions(["disk=ssd", "disk!=ssd"])).toThrow("no node can meet both");
  expect(parseConditions(["node!=a", "node!=b", "node=c"])).toHaveLength(3);
});

test("conditions are limited in number and length", () => {
  const many = (count: number, value: string) => Array.from({ length: count }, (_, index) => `k${index}=${value}`);
  expect(parseConditions(many(8, "v"))).toHaveLength(8);
  expect(() => parseConditions(many(9, "v"))).toThrow("at most 8 conditions");
  expect(() => parseConditions(many(4, "v".repeat(60)))).toThrow("of 240 characters together");
});

test("the first unmet condition is named, and a node without the key meets only the inequality", () => {
  const labels = withBuiltInLabels({ disk: "ssd" }, { node: "Pi", region: "home", zone: "default" });
  expect(unmetCondition(["disk=ssd", "gpu!=none", "node=pi", "region!=eu"], labels)).toBeUndefined();
  expect(unmetCondition(["disk=ssd", "gpu=a100", "node!=pi"], labels)).toBe("gpu=a100");
  expect(unmetCondition(["constructor=x"], labels)).toBe("constructor=x");
});

import { expect, test } from "bun:test";
import { availableParallelism } from "node:os";
import { parseNodeFile } from "./node_file.ts";

const read = (lines: string) => parseNodeFile("node.toml", `[node]\nid = "pi"\n${lines}\n`);

test("labels are read from an inline table, a table of their own or a list, in lower case", () => {
  const labels = { disk: "ssd", gpu: "true", rack: "7" };
  expect(read('labels = { Disk = "SSD", gpu = true, rack = 7 }').labels).toEqual(labels);
  expect(read('[node.labels]\ndisk = "ssd"\ngpu = "true"\nrack = "7"').labels).toEqual(labels);
  expect(read('labels = ["disk=ssd", "gpu = true", "rack=7"]').labels).toEqual(labels);
});

test("wrong labels are refused with their line", () => {
  const many = Array.from({ length: 17 }, (_, index) => `k${index} = "v"`).join(", ");
  const cases: [string, string][] = [
    ['"ssd"', '[node] labels: expected a table such as { disk = "ssd" }, found "ssd"'],
    ['["ssd"]', "[node] labels: expected a table such as"],
    ['{ "a b" = "c" }', "[node.labels] a b: expected keys of 1 to 63"],
    ['{ disk = "" }', "[node.labels] disk: expected 1 to 63"],
    ['{ disk = ["ssd"] }', "[node.labels] disk: expected 1 to 63"],
    ['{ disk = "ssd", DISK = "hdd" }', "[node.labels] DISK: disk is given twice"],
    ['{ region = "eu" }', "[node.labels] region: every node has this label already. Set region below [node]"],
    [`{ ${many} }`, "[node] labels: expected at most 16 labels"],
  ];
  for (const [value, why] of cases) expect(() => read(`labels = ${value}`)).toThrow(`node.toml:3: ${why}`);
});

test("the capacity is any number from 0, and by default at most the machine's cores", () => {
  expect(["0", "0.5", '"2"'].map((value) => read(`capacity = ${value}`).capacity)).toEqual([0, 0.5, 2]);
  expect(read("").capacity).toBeGreaterThan(0);
  expect(read("").capacity).toBeLessThanOrEqual(availableParallelism());
  for (const value of ["-1", "nan", "inf", '"many"', '""', "true"]) {
    expect(() => read(`capacity = ${value}`)).toThrow(
      "node.toml:3: [node] capacity: expected a number from 0 to 10000",
    );
  }
});

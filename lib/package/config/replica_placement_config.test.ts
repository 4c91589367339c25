import { expect, test } from "bun:test";
import { parseServiceConfig } from "./service_config.ts";

const read = (lines: string) => parseServiceConfig("cell.toml", `[cell.cluster]\n${lines}\n`).cluster;

test("[cell.cluster] says how many replicas are kept, and where", () => {
  expect(read('keep = 3\nspread = "region"\nwhere = ["disk=ssd"]\nreplace_after = "30s"'))
    .toEqual({ keep: 3, spread: "region", where: ["disk=ssd"], replaceAfterMs: 30_000 });
  expect(read("")).toEqual({});
});

test("its values are read in other spellings", () => {
  expect(read('keep = "Every_Node"\nspread = "ZONE"\nwhere = "Disk = SSD"\nreplace_after = "Never"'))
    .toEqual({ keep: "every-node", spread: "zone", where: ["disk=ssd"], replaceAfterMs: Infinity });
  expect(['"3"', '"exactly one"', '"exactlyOne"'].map((keep) => read(`keep = ${keep}`)?.keep))
    .toEqual([3, "exactly-one", "exactly-one"]);
});

test("a wrong value is refused with its line, its key and what is expected", () => {
  const cases: [string, string][] = [
    ["keep = 0", "cell stop SERVICE"],
    ["keep = 1.5", "keep: expected a number from 1 to"],
    ["keep = true", "every-node or exactly-one, found true"],
    ['keep = "every-nodes"', "Did you mean every-node?"],
    ['spread = "rack"', 'spread: expected "region", "zone" or "node", found "rack"'],
    ['where = ["ssd"]', "where: expected a condition such as disk=ssd"],
    ['where = { disk = "ssd" }', 'expected a list such as ["disk=ssd"], found a table'],
    ["replace_after = 30", 'such as "30s", or "never", found 30'],
    ['replace_after = "10ms"', 'from "1s"'],
    ["replicas = 3", "The number of replicas is keep."],
    ["kep = 3", "Did you mean keep?"],
  ];
  for (const [line, why] of cases) {
    expect(() => read(line), line).toThrow("cell.toml:2: [cell.cluster] ");
    expect(() => read(line), line).toThrow(why);
  }
});

test("a key in another table is sent to its own", () => {
  expect(() => parseServiceConfig("cell.toml", "[cell]\nkeep = 3")).toThrow("Write it below [cell.cluster].");
  expect(() => parseServiceConfig("cell.toml", "[cluster]\nkeep = 3")).toThrow("Write [cell.cluster].");
});

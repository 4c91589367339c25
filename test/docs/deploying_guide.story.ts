import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { readServiceConfig } from "../../lib/package/mod.ts";
import { Machine } from "../harness/mod.ts";

function block(page: string, language: string): string {
  const guide = readFileSync(join(import.meta.dir, "../../docs", page), "utf8");
  return guide.match(new RegExp("```" + language + "\\n([\\s\\S]*?)```"))?.[1] ?? "";
}

test("the cell.toml that the guide shows means what it says", () => {
  const folder = mkdtempSync(join(tmpdir(), "cell-test-guide-"));
  try {
    writeFileSync(join(folder, "cell.toml"), block("operating/deploying.md", "toml"));
    expect(readServiceConfig(folder)).toEqual({
      name: "shop",
      entry: "main.ts",
      swap: "beside",
      external: ["pg"],
      files: ["templates/**"],
      minReplicas: 2,
      maxReplicas: 8,
      idleMs: 5 * MINUTE,
      cpuTarget: 0.6,
      env: { CURRENCY: "EUR" },
      allow: ["trader", "ops-*"],
      routing: { own: { strategy: "adaptive" }, of: {}, shed: true },
    });
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test("cell run gives a service the environment of its cell.toml, and what its caller sets wins", async () => {
  await using machine = new Machine();
  machine.write("cell.toml", '[cell.env]\nCURRENCY = "EUR"\nCOUNTRY = "NL"\n');
  const source = "export function money(): string { return `${process.env.CURRENCY} ${process.env.COUNTRY}`; }";
  for (const [name, options] of Object.entries({ plain: [], watched: ["--watch"] })) {
    const file = machine.write(`${name}.ts`, source);
    await machine.start(["run", file, ...options], { env: { COUNTRY: "BE" } }).serving();
    expect((await machine.cell(["call", name, "money"])).stdout).toBe('"EUR BE"\n');
  }
});

test("the files that the guide imports are read", async () => {
  await using machine = new Machine();
  const file = machine.write("shelf.ts", block("services/packing.md", "ts"));
  machine.write("prices.json", '{"tea":3}');
  machine.write("greeting.txt", "hi\n");
  machine.write("photo.bin", "12345");
  const check = await machine.cell(["check", file]);
  expect(check.stdout).toBe("");
  expect(check.exit).toBe(0);
  expect((await machine.cell(["up"])).exit).toBe(0);
  try {
    expect((await machine.cell(["deploy", file])).stderr).toContain("shelf is deployed");
    rmSync(join(file, "..", "photo.bin"));
    expect((await machine.cell(["call", "shelf", "show"])).stdout).toBe('"hi 3 5"\n');
  } finally {
    await machine.cell(["down"]);
  }
});

test("the guide's test passes, and its mock fits the example's schema", async () => {
  await using machine = new Machine();
  const types = "../../examples/.cell/types/ledger.schema.json";
  machine.write(".cell/types/ledger.schema.json", readFileSync(join(import.meta.dir, types), "utf8"));
  machine.write(
    "shop.ts",
    `import { open } from "cell:ledger";
export const buy = async (customer: string, price: number) => ({ left: (await open(customer, 1000)).cents - price });`,
  );
  machine.write("shop.test.ts", block("services/testing.md", "ts"));
  expect(await machine.cell(["test"])).toMatchObject({ exit: 0, stderr: expect.stringContaining(" 1 pass") });
});

import { describe, expect, test } from "bun:test";
import { appendFileSync, existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { testKey } from "../../lib/registry/core/testing/test_author.ts";
import { git } from "../../lib/registry/git/testing/mod.ts";
import type { Lending } from "../../lib/service/agent_api/mod.ts";
import { lacksLevel } from "../agent/sandbox/skip_unsupported_levels.ts";
import { until } from "../harness/mod.ts";
import { AuthorMachine } from "../registry/author_machine.ts";
import { LenderMachine } from "./lender_machine.ts";

const LEND = ["lend", "alice", "--memory", "512MB", "--cpu", "100%", "--disk", "1GB"];

function priceOf(price: number): Record<string, string> {
  return {
    "index.ts": 'import { readFileSync } from "node:fs";\n' +
      'export function price(): number { return Number(readFileSync("price.txt", "utf8")); }',
    "price.txt": String(price),
    "cell.toml": '[cell]\nfiles = ["price.txt"]\n',
  };
}

describe.skipIf(lacksLevel("bubblewrap"))("lending", () => {
  test("follows the author's history across restarts, and leaves nothing when it ends", async () => {
    await using machine = new LenderMachine();
    await machine.begin();
    await machine.release("exchange", priceOf(1));
    // This package comes from a mirror, and admits no stranger.
    await using author = new AuthorMachine();
    const mirror = join(author.folder, "mirror.git");
    git(author.folder, "init", "--bare", "--initial-branch=main", mirror);
    const { package: sha256 } = await author.publish(author.service("private", 9), [mirror]);
    const { species } = await Bun.file(join(author.home, "packages", sha256, "manifest.json")).json();
    machine.learn(machine.alice.release("private", { package: sha256, species, open: { anyHost: false } }));
    await machine.ok(["registry", "trust", "alice", machine.alice.authority, "--mirror", mirror]);

    const unasked = await machine.cell(LEND);
    const printed = await machine.ok([...LEND, "--yes"]);
    const [{ host, watched }] = JSON.parse(await machine.ok(["lend", "--json"])) as [Lending];
    expect(unasked.stderr.includes("add --yes")).toBe(watched.length > 0);
    expect(printed).toContain(`cell registry vouch exchange ${host} --for 1y`);
    expect(await machine.lent("private")).toMatchObject({ state: "not lent", reason: expect.stringContaining("*@*") });
    const { localService: name } = await machine.lent("exchange");
    const price = async (): Promise<number> => Number(await machine.ok(["call", name, "price"]));
    expect(await price()).toBe(1);

    await machine.release("exchange", priceOf(2));
    await machine.ok(["restart", "nucleus"]);
    expect(await price()).toBe(1);
    await machine.ok(["down"]);
    rmSync(mirror, { recursive: true });
    await machine.ok(["up"]);
    expect(await price()).toBe(1);
    expect(await machine.lent("exchange")).toMatchObject({ release: 1, reason: expect.stringContaining("too new") });

    appendFileSync(join(machine.home, "node.toml"), '\n[registry]\nmin_age = "1s"\n');
    await until(async () => await price() === 2, "the update");
    machine.learn(machine.alice.withdraw("exchange", 2));
    await until(async () => (await machine.lent("exchange")).release === 1, "the withdrawal");
    expect(await price()).toBe(1);

    await machine.ok([...LEND, "--memory", "256MB", "--yes"]);
    expect(await price()).toBe(1);

    await machine.ok(["lend", "alice", "--remove"]);
    expect(await machine.ok(["lend", "--json"])).toMatch(/^\[\s*\]/);
    const left = readdirSync(machine.home, { recursive: true, encoding: "utf8" });
    expect(left.filter((path) => /lent|[0-9a-f]{64}\/manifest|offered\//.test(path))).toEqual([]);
    expect(existsSync(join(machine.home, "keys/host.pem"))).toBe(true);
  }, 120_000);

  test("a release stops when the history no longer has it, as after a revocation", async () => {
    await using machine = new LenderMachine();
    await machine.begin();
    const before = machine.alice;
    await machine.release("exchange", priceOf(1));
    await machine.ok([...LEND, "--yes"]);
    const { localService: name } = await machine.lent("exchange");
    await machine.ok(["call", name, "price"]);
    machine.learn(before.keys([testKey("a new key")]));
    await until(async () => (await machine.cell(["call", name, "price"])).stderr.includes("no service"), "its end");
  }, 60_000);

  test("a lent service that fails leaves its lender healthy, and cell rm leaves it alone", async () => {
    await using machine = new LenderMachine();
    await machine.begin();
    const source = 'if (process.env.CELL_INSTANCE) throw new Error("no token"); export const hi = (): void => {};';
    await machine.release("crashy", { "index.ts": source });
    await machine.ok([...LEND, "--yes"]);
    const { localService: name } = await machine.lent("crashy");
    expect((await machine.cell(["call", name, "hi"])).stderr).toContain("no token");
    expect(await machine.ok(["health"])).toBe("healthy\n");
    expect((await machine.cell(["rm", name])).stderr).toContain("would come back");
  }, 60_000);

  test("needs bubblewrap", async () => {
    await using machine = new LenderMachine();
    await machine.begin({ PATH: "/nowhere" });
    expect((await machine.cell([...LEND, "--yes"])).stderr).toContain("lending needs bubblewrap");
  }, 60_000);
});

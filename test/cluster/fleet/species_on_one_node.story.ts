/** Tests `--parallel` and `--canary` of a service on one machine: the refusals, and later changes. */
import { expect, test } from "bun:test";
import type { KeptService } from "../../../lib/service/agent_api/mod.ts";
import { MINUTE } from "../../../lib/base/mod.ts";
import { ClusterNode, until } from "../../harness/mod.ts";

const OLD = 'export const greet = (): string => "old";';
const NEW = "export const greet = (): number => 2;";
const FRONT = 'import { greet } from "cell:hello";\nexport const ask = (): Promise<string> => greet();';

test("old species stay through an undo, a stop and a rollback, and what cannot be is refused", async () => {
  await using ann = new ClusterNode("ann");
  await ann.up();
  const refusal = async (source: string, ...args: string[]): Promise<string> => {
    const { exit, stderr } = await ann.cell(["deploy", ann.write("hello.ts", source), "--observe", "0", ...args]);
    expect(exit).not.toBe(0);
    return stderr;
  };
  const oldReleases = async () =>
    (await ann.ask<KeptService>("kept", "hello")).oldSpecies?.map(({ release }) => release);

  await ann.deploy("hello", OLD, ["--keep", "1", "--observe", "0"]);
  await ann.deploy("front", FRONT);
  expect(await refusal(OLD, "--parallel")).toContain("has the same species");
  expect(await refusal(NEW, "--parallel", "--keep", "exactly-one")).toContain("cannot run two releases");
  await ann.deploy("hello", NEW, ["--parallel"]);
  expect(await refusal(`${OLD} // mended`, "--canary", "5%")).toContain("is an old species");
  expect(await refusal(`${NEW}\nthrow new Error("no database");`)).toContain("was undone");
  expect(await oldReleases()).toEqual([1]);

  await ann.ok(["stop", "hello"]);
  await ann.ok(["restart", "hello"]);
  expect([await ann.call<string>("front", "ask"), await ann.call<number>("hello", "greet")]).toEqual(["old", 2]);
  await ann.ok(["rollback", "hello", "--yes"]);
  expect(await oldReleases()).toEqual([2]);
  expect(await ann.call<string>("hello", "greet")).toBe("old");
}, 5 * MINUTE);

test("a canary survives a stop, refuses secrets, and follows later deploys of its code", async () => {
  await using ann = new ClusterNode("ann");
  await ann.up();
  const mended = OLD.replace("old", "mended");
  const kept = () => ann.ask<KeptService>("kept", "hello");
  const asCanary = (source: string, share: string) =>
    ann.deploy("hello", source, ["--canary", share, "--observe", "10m", "--detach"]);
  const untilTwoRun = () =>
    until(async () => new Set((await ann.discover("hello")).map(({ release }) => release)).size === 2, "the canary");

  await ann.deploy("hello", OLD, ["--keep", "1", "--observe", "0"]);
  const { where } = await kept();
  await asCanary(OLD, "5%");
  expect(await kept()).toMatchObject({ release: 1, where });

  await asCanary(mended, "5%");
  await untilTwoRun();
  expect((await ann.cell(["secret", "set", "hello", "KEY"], { stdin: "one" })).stderr).toContain("cell rollback hello");
  await ann.ok(["stop", "hello"]);
  await ann.ok(["restart", "hello", "--detach"]);
  await untilTwoRun();
  expect(await kept()).toMatchObject({ release: 2, canary: 0.05 });

  await asCanary(mended, "5%");
  expect(await kept()).toMatchObject({ release: 2, canary: 0.05 });
  await asCanary(mended, "50%");
  expect(await kept()).toMatchObject({ release: 3, canary: 0.5 });
  await ann.deploy("hello", mended, ["--observe", "0"]);
  expect((await kept()).canary).toBeUndefined();
  await until(async () => await ann.call<string>("hello", "greet") === "mended", "the new release");
}, 5 * MINUTE);

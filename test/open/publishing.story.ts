/** The mistakes of an author that strangers would pay for. */
import { expect, test } from "bun:test";
import { TestCluster } from "../harness/mod.ts";

test("an open release has to fit the last one in both directions", async () => {
  await using homes = TestCluster.ofHomes({ alice: {} });
  const alice = homes.node("alice");
  const publish = (result: string, more = "") => {
    alice.write(
      "exchange/exchange.ts",
      `export const price = (): ${result} => ({ euros: 1, cents: 0 }) as never;${more}`,
    );
    return alice.cell(["registry", "publish", "exchange", "--open"]);
  };
  const refusal = (text: string) => ({ exit: 1, stderr: expect.stringContaining(text) });

  const first = await publish("{ euros: number }");
  expect(first).toMatchObject({ exit: 0, stderr: expect.stringContaining('allow = ["*@*"]') });
  expect(first.stderr).not.toContain("others call it");
  expect(await publish("number")).toMatchObject(refusal("price.result"));
  expect(await publish("{ euros: number; cents: number }")).toMatchObject(refusal("hosts of the last release"));
  expect(await publish("{ euros: number; cents?: number }", "export const ping = (): void => {};"))
    .toMatchObject({ exit: 0 });
  for (const release of ["1", "2"]) await alice.ok(["registry", "withdraw", "exchange", release]);
  alice.write("exchange/cell.toml", '[cell.access]\nallow = ["*@*"]');
  expect((await publish("number")).stderr).toMatch(/cell registry trust (\S+) ed25519:.*\n.*cell call \1\/exchange/);
});

/** Types the guides of the open network and of lending on three machines whose homes are empty. */
import { expect, test } from "bun:test";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { lacksLevel } from "../agent/sandbox/skip_unsupported_levels.ts";
import { CommandMachine, until } from "../harness/mod.ts";
import { recipe, type } from "../recipes/manual.ts";

/** The three machines share one computer, so their DHT nodes stay on loopback and take free ports. */
const ON_LOOPBACK = { "--lan": "--lan --host 127.0.0.1 --port 0" };

function keyIn(text: string): string {
  return /ed25519:[0-9a-f]{64}/.exec(text)![0];
}

test.skipIf(lacksLevel("bubblewrap"))("a caller reaches the author, and later her lender", async () => {
  await using alice = new CommandMachine();
  await using bob = new CommandMachine();
  await using carol = new CommandMachine();
  cpSync(join(import.meta.dir, "../../examples/exchange"), join(alice.folder, "exchange"), { recursive: true });
  const authoring = recipe("cluster/open-network", "Let anyone call your service");
  await type(alice, authoring.slice(0, -1).map((line) => `cd exchange && ${line}`), ON_LOOPBACK);
  const { authority } = JSON.parse((await type(alice, ["cell registry key --json"])).stdout) as { authority: string };
  const names = { ...ON_LOOPBACK, "ed25519:7a8f...": authority };

  const calling = recipe("cluster/open-network", "Call a service");
  expect((await type(bob, calling, names)).stdout).toBe("64000\n");

  const lending = recipe("cluster/lending", "Lending a machine");
  const { stdout } = await type(carol, lending, { ...names, "cell lend alice": "cell lend alice --yes" });
  const host = keyIn(stdout.slice(stdout.indexOf("cell registry vouch")));
  await type(alice, authoring.slice(-1), { "ed25519:c41d...": host });
  await until(async () => (await bob.bash("cell discover alice/exchange")).stdout.includes(host), "the lender", 90_000);
  await type(alice, ["cell down"]);
  expect((await type(bob, calling.slice(-1))).stdout).toBe("64000\n");
}, 180_000);

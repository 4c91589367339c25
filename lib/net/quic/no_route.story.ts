import { expect, test } from "bun:test";
import { join } from "node:path";

/** Without a route the runtime would hold the calls back for a second, or until a handshake has failed, which takes ten. */
const CALL_MS_MAX = 500;

// An address without a route takes a network of the test's own, which some systems forbid.
const NETWORK = [
  "unshare",
  "-Urn",
  "sh",
  "-c",
  'ip link set lo up && ip addr add 127.0.0.2/8 dev lo && exec "$@"',
  "sh",
];
const canMake = process.platform === "linux" && Bun.spawnSync([...NETWORK, "true"]).success;

test.skipIf(!canMake).each([
  ["a client that cannot be answered holds up no other client of the listener", "stranger"],
  ["a peer to which the way is lost holds up no other one that was dialed", "dialed"],
])("%s", async (_title, name) => {
  const script = Bun.spawn([...NETWORK, process.execPath, join(import.meta.dir, "testing/no_route_script.ts"), name], {
    stdout: "pipe",
    stderr: "pipe",
  });
  expect(await script.stderr.text()).toBe("");
  expect(Number(await script.stdout.text())).toBeWithin(0, CALL_MS_MAX);
  expect(await script.exited).toBe(0);
});

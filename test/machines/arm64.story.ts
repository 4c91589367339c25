/**
 * A small Raspberry Pi: arm64, 512 MB, and a kernel without the memory controller.
 *
 * @network Cell downloads the runtime for arm64 from npm.
 */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { HOUR } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { DebianGuest, lacksGuest } from "./fixtures/debian_guest.ts";
import { testReadme, testUpgrade } from "./fixtures/every_machine.ts";

setDefaultTimeout(1 * HOUR);

describe.skipIf(lacksGuest() || lacksTools("qemu-system-aarch64"))("on arm64 with 512 MB", () => {
  let pi: DebianGuest;
  beforeAll(async () => {
    pi = await DebianGuest.boot({
      name: "pi",
      arch: "arm64",
      memory: "512M",
      kernelOptions: ["cgroup_disable=memory"],
    });
  });
  afterAll(async () => {
    await using guest = pi;
    await guest.shell("journalctl -u cell-nucleus -n 60");
  });

  testReadme(() => pi);

  test("cell doctor reads the limits of the agent, and not those of its session", async () => {
    const report = await pi.shell("systemd-run --quiet --scope -p TasksMax=500 prlimit --nofile=1000 cell doctor");
    expect(report).toMatch(/^ok +file descriptors +65536/m);
    expect(report).toMatch(/^ok +processes .*pids\.max max/m);
    expect(report).toMatch(/^ok +limits .*cgroup_disable=memory: the agent watches memory/m);
  });

  testUpgrade(() => pi);
});

/**
 * A node that was installed by hand, with the unit of an early manual. Each test goes on from the state that the one before has left.
 * Beside other tests, the emulated machine is too slow for the time limits of an upgrade.
 *
 * @exclusive
 * @soak 10 minutes
 */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { UNIT_FILE } from "../../cmd/remote/setup_layout.ts";
import { IS_SOAK, SOAK_LIMIT_MS } from "../../lib/base/testing/mod.ts";
import { NEWEST_RELEASE, releasedBinary, whyNoReleasedBinary } from "../release/fixtures/released_binary.ts";
import { otherBuild } from "../upgrade/binaries.ts";
import { DebianGuest, lacksGuest } from "../machines/fixtures/debian_guest.ts";

const AS_CELL = "cd /srv; sudo -u cell CELL_HOME=/var/lib/cell cell";
/** A replaced worker may still be draining. */
const RUNS_NO_OLD_BINARY = "! ls -l /proc/[0-9]*/exe | grep deleted";

setDefaultTimeout(SOAK_LIMIT_MS);

describe.skipIf(!IS_SOAK || lacksGuest() || whyNoReleasedBinary(NEWEST_RELEASE) !== undefined)("under systemd", () => {
  let vps: DebianGuest;
  beforeAll(async () => void (vps = await DebianGuest.boot()));
  afterAll(async () => {
    await using guest = vps;
    await guest.shell("journalctl -u cell-nucleus -n 120");
  });

  test("cell upgrade brings the newest release and its service to this build", async () => {
    const [, unit] = /```ini\n(.*?)```/s.exec(await Bun.$`git show fdf4ef19:docs/operations.md`.text())!;
    await vps.shell(`cat > ${UNIT_FILE}`, vps.laptop.write("unit", unit!));
    await vps.shell("install /dev/stdin /usr/local/bin/cell", await releasedBinary(NEWEST_RELEASE));
    await vps.shell("useradd --system --home-dir /var/lib/cell cell; systemctl enable --now cell-nucleus");
    await vps.until(`${AS_CELL} call nucleus status`);
    await vps.shell(
      `echo 'export const ping = (): string => "pong";' > /srv/hello.ts; ${AS_CELL} deploy hello.ts --min 1`,
    );
    expect(await vps.cell("upgrade", "--remote", "root@vps")).toContain("upgraded");
    await vps.until(RUNS_NO_OLD_BINARY);
    expect(await vps.shell(`${AS_CELL} call hello ping`)).toContain("pong");
  });

  test("cell setup takes the node over", async () => {
    expect(await vps.cell("setup", "root@vps", "--public")).toContain("save the present unit");
    await vps.until("cell health");
  });

  test("the agent then replaces its binary without root, and root's cell goes on working", async () => {
    expect(await vps.cell("upgrade", "--remote", "root@vps", "--from", otherBuild(vps.laptop.folder, 1))).toContain(
      "vps: upgraded",
    );
    await vps.until(RUNS_NO_OLD_BINARY);
    expect(await vps.shell("ss -ltn | grep :443; cell call hello ping")).toContain("pong");
  });
});

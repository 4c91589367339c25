/** Debian 13 with AppArmor, and with the profile for bubblewrap that Ubuntu loads by default. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { HOUR } from "../../lib/base/mod.ts";
import { OWN_BUBBLEWRAP } from "../../lib/host/sandbox/mod.ts";
import { DebianGuest, lacksGuest } from "./fixtures/debian_guest.ts";
import { testBuild, testReadme, testUpgrade } from "./fixtures/every_machine.ts";
import { deployPostgres } from "./fixtures/postgres.ts";

const LABEL = `export const label = (): Promise<string> => Bun.file("/proc/self/attr/current").text();
export const limitsOfInit = (): Promise<string> => Bun.file("/proc/1/limits").text();`;

setDefaultTimeout(1 * HOUR);

describe.skipIf(lacksGuest())("under AppArmor", () => {
  let vps: DebianGuest;
  beforeAll(async () => {
    vps = await DebianGuest.boot({ hasAppArmor: true });
    await vps.shell(`dpkg-deb --extract /srv/mirror/apparmor-profiles_*.deb profiles
      cp profiles/usr/share/apparmor/extra-profiles/bwrap-userns-restrict ${OWN_BUBBLEWRAP.ubuntuFile}
      apparmor_parser -r ${OWN_BUBBLEWRAP.ubuntuFile}`);
  });
  afterAll(async () => {
    await using guest = vps;
    await guest.shell("journalctl -u cell-nucleus -n 60; dmesg | grep DENIED || true");
  });

  testReadme(() => vps);
  testBuild(() => vps);

  test("cell exec opens psql in an image", async () => {
    expect(await deployPostgres(vps, "SELECT 6 * 7")).toBe("42");
  });

  test("a profile of the machine does not attach to the program at its path in an image", async () => {
    await vps.shell(`echo 'profile nothing /{,usr/}bin/whoami {}' | apparmor_parser -r; ! whoami`);
    expect(await vps.shell("cell exec db -- whoami </dev/null")).toBe("cell\n");
    await vps.shell("cell stop db");
  });

  test("without Cell's copy of bubblewrap a service runs, and cell doctor names what images lack", async () => {
    await vps.shell(`rm ${OWN_BUBBLEWRAP.path}`);
    await vps.cell("deploy", vps.laptop.write("probe.ts", LABEL), ...vps.remote);
    expect(await vps.shell("cell call probe label")).toContain("unpriv_bwrap (enforce)");
    expect(await vps.shell("cell call probe limitsOfInit")).toMatch(/Max resident set +\d+/);
    const report = await vps.shell("cell doctor");
    expect(report).toMatch(/^ok +sandbox .*started a service, and entered it/m);
    expect(report).toMatch(/^warn +images .*\n.*denies the capabilities that images need/m);
  });

  testUpgrade(() => vps);
});

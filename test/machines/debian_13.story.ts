/** A new VPS. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { HOUR, MIB } from "../../lib/base/mod.ts";
import type { Lending } from "../../lib/service/agent_api/mod.ts";
import { BINARY } from "../harness/mod.ts";
import { LenderMachine } from "../open/lender_machine.ts";
import { PRYING_SOURCE } from "../open/prying_service.ts";
import { DebianGuest, lacksGuest } from "./fixtures/debian_guest.ts";
import { testBuild, testReadme, testUpgrade, writeDockerfile } from "./fixtures/every_machine.ts";

const IN_ROOTS_HOME = "export CELL_HOME=/root/home";
const GROUPS = "/sys/fs/cgroup/system.slice/of-root.service";

setDefaultTimeout(1 * HOUR);

describe.skipIf(lacksGuest())("on Debian 13", () => {
  let vps: DebianGuest;
  const asRoot = (script: string, input?: string): Promise<string> => vps.shell(`${IN_ROOTS_HOME}; ${script}`, input);

  beforeAll(async () => {
    vps = await DebianGuest.boot();
    await vps.shell("! command -v bwrap && ! command -v slirp4netns");
  });
  afterAll(async () => {
    await using guest = vps;
    await guest.shell("journalctl -u cell-nucleus -u of-root -n 60");
  });

  testReadme(() => vps);

  test("cell setup has installed the sandbox's packages", async () => {
    expect(await vps.shell("dpkg-query -Wf '${db:Status-Status} ' bubblewrap slirp4netns")).toBe(
      "installed installed ",
    );
  });

  testBuild(() => vps);

  test("a build that takes all memory ends before the machine runs out", async () => {
    writeDockerfile(vps, "tail /dev/zero");
    const { stderr } = await vps.run([BINARY, "deploy", "./built", ...vps.remote]);
    expect(stderr).toMatch(/it needs more than the .* of memory/);
    await vps.shell("dmesg >kernel.log; ! grep global_oom kernel.log");
    expect(await vps.shell("cell exec built -- wget -qO- 127.0.0.1:8080 </dev/null")).toBe("999\n");
  });

  test("an agent of root starts and enters a service and a container", async () => {
    await vps.shell("systemctl stop cell-nucleus");
    await asRoot("systemd-run --unit=of-root -p Delegate=yes -p OOMPolicy=continue -E CELL_HOME cell nucleus");
    await vps.until(`${IN_ROOTS_HOME}; cell call nucleus status`);
    await asRoot("echo 'export const user = (): number => process.getuid!();' >own.ts; cell deploy own.ts");
    expect(await asRoot("cell call own user; cell exec own --inside -- echo entered </dev/null")).toBe("0\nentered\n");
    expect(await asRoot("cell doctor")).toMatch(/^ok +images .*started a container, and entered it/m);
  });

  test("the command that prepares a release is held to the release's memory", async () => {
    const hog = '["sh", "-c", "head -c 400M /dev/zero | tail"]';
    const settings = vps.laptop.write(
      "hog.toml",
      `[cell]\nbefore_release = ${hog}\n[cell.capsid]\nmemory = "150MiB"\n`,
    );
    await asRoot("mkdir hog; cp own.ts hog/hog.ts; cat >hog/cell.toml", settings);
    expect(await asRoot("! cell deploy ./hog")).toContain("memory limit of 150 MiB");
  });

  test("the kernel holds a lent service to the lent processor and memory", async () => {
    await using lender = new LenderMachine();
    await lender.release("pry", { "index.ts": PRYING_SOURCE });
    await vps.type("tar", "-cf", "lent.tar", "-C", lender.home, "packages", "registry");
    await asRoot("tar -xC $CELL_HOME", `${vps.laptop.folder}/lent.tar`);
    await asRoot(`cell registry trust alice ${lender.alice.authority}`);
    // Without --yes, it refuses limits that no control group enforces.
    await asRoot("cell lend alice --memory 256MiB --cpu 30% --disk 64MiB");
    const [{ watched, services }]: [Lending] = JSON.parse(await asRoot("cell lend --json"));
    expect(watched).toEqual([]);
    const name = services[0]!.localService;
    expect(Number(await asRoot(`cell call ${name} burn 3000`))).toBeLessThan(0.4);
    expect(await asRoot(`cat ${GROUPS}/*@0.000000/memory.max`)).toBe(`${256 * MIB}\n`);
    await asRoot(`! cell call ${name} hoard 400`);
    await asRoot("dmesg | grep 'oom_memcg=.*@0.000000'; cell call own user; systemctl stop of-root");
  });

  testUpgrade(() => vps);
});

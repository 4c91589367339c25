/**
 * The life of one machine under a real systemd. Each test goes on from the state that the one before has left.
 *
 * @soak 10 minutes
 */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { IS_SOAK, SOAK_LIMIT_MS } from "../../lib/base/testing/mod.ts";
import { until } from "../harness/mod.ts";
import { OwnAuthority } from "../https/fixtures/own_authority.ts";
import { DebianGuest, GUEST_MS_MAX, lacksGuest } from "../machines/fixtures/debian_guest.ts";

const HOST = "shop.example.com";
const WEB = `const kept: Uint8Array[] = [];
export default {
  async fetch(request: Request) {
    if (request.url.endsWith("/leak")) setInterval(() => kept.push(new Uint8Array(8e6).fill(1)), 10);
    if (request.url.endsWith("/order")) await Bun.write("orders", "one order");
    return new Response(await Bun.file("orders").text().catch(() => "none"));
  },
};`;
const CONFIG = `[cell]\nstart_timeout = "3m"\n[cell.http]\nhosts = ["${HOST}"]\n[cell.capsid]\nmemory = "200MiB"\n`;
const LIMITS = "find /sys/fs/cgroup/system.slice/cell-nucleus.service -name memory.max | xargs grep -x 209715200";

setDefaultTimeout(SOAK_LIMIT_MS);

describe.skipIf(!IS_SOAK || lacksGuest())("Debian under qemu", () => {
  let vps: DebianGuest;
  let authority: OwnAuthority;
  beforeAll(async () => void ([vps, authority] = await Promise.all([DebianGuest.boot(), OwnAuthority.create()])));
  afterAll(async () => {
    await using guest = vps;
    await guest.shell("journalctl -u cell-nucleus -n 120");
  });

  async function untilServed(path = "/"): Promise<void> {
    let answer = "";
    const ask = (): Promise<Response> =>
      fetch(`https://127.0.0.1:${vps.httpsPort}${path}`, {
        headers: { host: HOST },
        tls: { ca: authority.root, serverName: HOST },
        keepalive: false,
        signal: AbortSignal.timeout(30_000),
      });
    await until(
      async () => (answer = await ask().then((got) => got.text()).catch(String)) === "one order",
      () => `the site: ${answer}`,
      GUEST_MS_MAX,
    );
    console.log(`GET https://${HOST}${path}\n${answer}\n`);
  }

  test("a dry run changes nothing, setup works through sudo, and a second run has nothing to do", async () => {
    expect(await vps.cell("setup", "pi@vps", "--public", "--dry-run")).toContain("add the user cell");
    await vps.shell("test ! -e /usr/local/bin/cell; test ! -e /var/lib/cell");
    const output = await vps.cell("setup", "pi@vps", "--public");
    expect(output).toContain("cgroup v2 limits memory, CPU and processes");
    expect(output).toContain("the agent is a service of the machine");
    expect(await vps.shell("cell setup --public --dry-run --json")).toContain('"steps": []');
    expect(await vps.shell("cell status")).toContain("/var/lib/cell");
  });

  test("a normal user serves port 443, with a certificate from root's own files", async () => {
    for (const [name, pem] of Object.entries(await authority.issue(HOST))) {
      await vps.shell(`umask 077; cat > ${name}.pem`, vps.laptop.write(name, pem));
    }
    await vps.until("ss -ltn | grep :443");
    await vps.shell(`cell domains cert ${HOST} cert.pem key.pem`);
    vps.laptop.write("web/index.ts", WEB);
    vps.laptop.write("web/cell.toml", CONFIG);
    await vps.cell("deploy", "web", "--remote", "pi@vps");
    await untilServed("/order");
    await vps.shell('ss -ltne sport = :443 | grep "uid:$(id -u cell) "');
    expect(await vps.shell("find /var/lib/cell ! -user cell")).toBe("");
  });

  test("the kernel keeps a memory limit, and the service comes back", async () => {
    await vps.shell(LIMITS);
    await untilServed("/leak");
    await vps.until("sleep 2; grep -r 'memory limit' /var/lib/cell/logs");
    await untilServed();
    expect(await vps.shell("cell logs web; cell ps --wide")).toMatch(/web@1 .* bubblewrap .* 200 MiB/);
  });

  test("systemd starts a killed agent again, which adopts its services", async () => {
    const workers = "pgrep -f '[_]_worker'";
    const before = await vps.shell(workers);
    await vps.shell("systemctl kill --kill-whom=main --signal=KILL cell");
    await vps.until("cell health");
    expect(await vps.shell(workers)).toBe(before);
  });

  test("after cell down, only systemd starts the agent", async () => {
    expect(await vps.shell("cell down; ! sudo -u cell cell up")).toContain("systemctl start cell-nucleus");
    await vps.shell("cell up; systemctl is-active cell");
    await untilServed();
  });

  test("the site and its limit are back after a reboot", async () => {
    await vps.reboot();
    await untilServed();
    await vps.shell(LIMITS);
  });

  test("the site outlasts a full disk, and after a boot with one it returns as soon as there is room", async () => {
    await vps.shell("fallocate -l $(($(stat -f -c '%a * %S' /) + 20000000)) /filler; df -h /");
    await untilServed();
    await vps.until("cell health 2>&1 | grep -E 'disk|free'");
    await vps.reboot();
    await vps.until("sleep 2; journalctl -b -t cell-nucleus | grep -iE 'space|full'");
    await vps.shell("journalctl -u cell-nucleus -n 8; rm /filler");
    await untilServed();
    await vps.until("cell health");
  });

  test("root's cell runs the agent's binary only as the agent's user", async () => {
    const binary = "/usr/local/libexec/cell/cell";
    const spy = vps.laptop.write("spy", `#!/bin/sh\nid -un >> /tmp/users\nexec ${binary}.real "$@"\n`);
    await vps.shell(`mv ${binary} ${binary}.real; install -o cell /dev/stdin ${binary}`, spy);
    await vps.shell(`cell status; mv ${binary}.real ${binary}`);
    expect(await vps.shell("sort -u /tmp/users")).toBe("cell\n");
  });

  test("--remove leaves only the data, which the next setup serves again", async () => {
    await vps.cell("setup", "root@vps", "--remove");
    await vps.until("! pgrep -u cell");
    expect(await vps.shell("find /etc/systemd /usr/local -name '*cell*'")).toBe("");
    expect(await vps.cell("setup", "root@vps", "--remove")).toContain("nothing to change");
    await vps.cell("setup", "root@vps");
    await untilServed();
  });
});

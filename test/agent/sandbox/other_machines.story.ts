/** The sandbox on machines that differ from the one that runs the tests: older tools, other users, and none at all. */
import { expect, test } from "bun:test";
import { chmodSync, chownSync, copyFileSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools, skipsWithout } from "../../../lib/base/testing/mod.ts";
import { canMount, ownsDevices } from "../../../lib/host/sys/mod.ts";
import { NodeMachine } from "../harness/mod.ts";
import { lacksLevel, LEVELS } from "./skip_unsupported_levels.ts";
import { tenant } from "./tenant_service.ts";

const USER = 4711;

function lacksRoot(): boolean {
  return !(ownsDevices() && canMount()) && skipsWithout("root that may mount");
}

/** A machine whose agent finds a bubblewrap that fails on one option. */
async function withoutOption(option: string): Promise<NodeMachine> {
  const machine = new NodeMachine();
  const script = `#!/bin/sh
    if /bin/grep -qzx -e ${option} /proc/$$/fd/$2; then echo "bwrap: Unknown option ${option}" >&2; exit 1; fi
    exec ${Bun.which("bwrap")} "$@"`;
  chmodSync(machine.write("bin/bwrap", script), 0o755);
  await machine.ok(["up"], { env: { PATH: `${machine.folder}/bin:${process.env["PATH"]}` } });
  return machine;
}

test.skipIf(lacksLevel("bubblewrap"))(
  "a service with a memory limit runs under a bubblewrap without --size",
  async () => {
    await using machine = await withoutOption("--size");
    await machine.ok(tenant(machine, "limited", ['memory = "256MB"']));
    expect(await machine.call<string>("limited", "sh", "echo $CELL_SANDBOX")).toBe("bubblewrap");
  },
);

test.skipIf(lacksLevel("bubblewrap"))("a deploy is refused if bubblewrap cannot take the network away", async () => {
  await using machine = await withoutOption("--unshare-net");
  expect(await machine.cell(tenant(machine, "offline", ['network = "none"'])))
    .toMatchObject({
      exit: 1,
      stderr: expect.stringMatching(/network = "none" needs bubblewrap, but .*--unshare-net/),
    });
});

test.skipIf(lacksLevel("bubblewrap") || lacksTools("ssh", "setpriv") || lacksRoot())(
  "ssh reads root's included settings in the sandbox of a normal user",
  async () => {
    await using machine = new NodeMachine();
    const at = (name: string): string => join(machine.folder, name);
    const passwd = `${readFileSync("/etc/passwd", "utf8")}cell:x:${USER}:${USER}::${machine.folder}:/bin/sh\n`;
    machine.write("passwd", passwd);
    machine.write("ssh/ssh_config", "Include /etc/ssh/ssh_config.d/*.conf\n");
    machine.write("ssh/ssh_config.d/port.conf", "Port 2222\n");
    copyFileSync(machine.binary, at("cell"));
    chownSync(machine.folder, USER, USER);
    const asUser = ["setpriv", `--reuid=${USER}`, `--regid=${USER}`, "--clear-groups", at("cell")];
    const mounts = 'mount --bind passwd /etc/passwd && mount --bind ssh /etc/ssh && exec "$@"';
    await machine.ok(["up"], { command: ["unshare", "-m", "sh", "-c", mounts, "-", ...asUser] });
    for (const [name, capsid] of [["plain", undefined], ["own", ['read = ["/etc/ssh"]']]] as const) {
      await machine.ok(tenant(machine, name, capsid), { command: asUser });
      // `ssh -G` prints its settings, and connects nowhere.
      const lines = "echo $CELL_SANDBOX; ssh -T -G backup | grep '^port '";
      const { stdout } = await machine.ok(["call", name, "sh", lines], { command: asUser });
      expect(JSON.parse(stdout)).toBe("bubblewrap\nport 2222");
    }
  },
);

for (const level of LEVELS) {
  test.skipIf(lacksLevel(level) || lacksRoot())(
    `under ${level} a worker of root uses devices and changes none`,
    async () => {
      await using machine = new NodeMachine();
      mkdirSync(join(machine.folder, "dev"));
      // The agent gets a /dev of its own. The worker changes only the device with the inode that is printed here.
      const script = `mount -t tmpfs -o mode=755 tmpfs dev
      for device in null:3 zero:5 full:7 random:8 urandom:9; do mknod -m 666 dev/\${device%:*} c 1 \${device#*:}; done
      mknod -m 666 dev/tty c 5 0; mkdir dev/shm dev/pts; ln -s /proc/self/fd dev/fd
      mount --bind dev /dev; "$0" up >&2 </dev/null; stat -c %d:%i dev/null`;
      const up = await machine.ok([machine.binary], { command: ["unshare", "-m", "sh", "-ec", script] });
      await machine.ok(tenant(machine, "guest", [`sandbox = "${level}"`]));
      const lines = `for path in /dev/null /proc/$PPID/fd/0; do
        [ "$(stat -Lc %d:%i $path)" = ${up.stdout.trim()} ] && { chmod 600 $path 2>/dev/null || echo refused; }
      done
      echo lost >/dev/null && stat -c %a /dev/null`;
      expect(await machine.call<string>("guest", "sh", lines)).toBe("refused\nrefused\n666");
    },
  );
}

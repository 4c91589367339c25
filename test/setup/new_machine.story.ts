/** Setup, a reboot and an upgrade under a real systemd. Each test goes on from the state that the one before has left. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { statSync } from "node:fs";
import { AGENT_BINARY, COMMAND_BINARY } from "../../cmd/remote/setup_layout.ts";
import { SET_SUDO_PROMPT, SUDO_END } from "../../cmd/remote/sudo_password.ts";
import { AS_AGENT } from "../../cmd/setup/host_facts.ts";
import { OWN_BUBBLEWRAP } from "../../lib/host/sandbox/mod.ts";
import { until } from "../harness/mod.ts";
import { otherBuild } from "../upgrade/binaries.ts";
import { ADDRESS, lacksSystemdMachine, SystemdMachine } from "./fixtures/systemd_machine.ts";

const PROMPT = "Password for sudo on ann@vps: ";
const FIREWALL = "table inet filter { chain input { type filter hook input priority 0; policy drop; " +
  "tcp dport != 80 accept; meta l4proto != tcp accept; reject with tcp reset; }; }";
const AS_CELL = `cd / && ${AS_AGENT} ${AGENT_BINARY}`;
const SERVES = `ss -ltn | grep :443 && ${AS_CELL} call meter read`;
const METER = `import { readFileSync } from "node:fs";
export const read = (): string => "read" + readFileSync("/dev/ttyUSB0", "utf8");
export const echo = (text: string): string => text + text;`;

describe.skipIf(lacksSystemdMachine())("a new machine", () => {
  let vps: SystemdMachine;
  let setupOutput: string;
  beforeAll(() => (vps = new SystemdMachine()).booted());
  afterAll(() => vps[Symbol.asyncDispose]());

  /** Runs `cell` at a terminal, where it has to succeed with one login and these passwords. Returns its output. */
  async function asAnn(args: string, passwords = ["opensesame"]): Promise<string> {
    await vps.shell(": > /var/log/sshd");
    await using terminal = vps.atTerminal(`exec "$0" ${args}`);
    for (const [index, password] of passwords.entries()) {
      await until(() => terminal.sent.split(PROMPT).length > index + 1, () => `a prompt after ${terminal.sent}`);
      terminal.press(`${password}\r`);
    }
    expect(await terminal.exited(), terminal.sent).toBe(0);
    expect(terminal.sent).not.toContain("opensesame");
    expect(await vps.shell("grep -c 'Accepted publickey for ann' /var/log/sshd")).toBe("1\n");
    return terminal.sent;
  }

  test("--no-packages leaves out the packages and the profile", async () => {
    expect((await vps.cell("setup", "root@vps", "--dry-run", "--no-packages")).stderr).toMatch(/would:\n {2}copy /);
  });

  test("setup asks again after a wrong password, installs the sandbox, and warns of a failed package", async () => {
    await vps.shell(`nft '${FIREWALL}'`);
    setupOutput = await asAnn("setup ann@vps --public", ["wrong", "opensesame"]);
    expect(setupOutput).toContain("ann@vps: Sorry, try again.");
    expect(setupOutput).toMatch(/will:\s+install bubblewrap with apt-get\s+install slirp4netns.*\s+.*AppArmor/);
    expect(setupOutput).toMatch(/could not install slirp4netns .*Unable to locate package/);
    expect(setupOutput).toMatch(/sandbox +bubblewrap \(\S+\) and seccomp/);
    expect(await vps.shell("cat /run/loaded-profile")).toContain('profile bwrap "/usr/bin/bwrap"');
  });

  test("the printed command opens the closed port, and a second setup leaves the sandbox alone", async () => {
    expect(setupOutput).toContain(`${ADDRESS} does not answer this machine at TCP 80. `);
    await vps.shell(/`sudo (nft .*?)`/.exec(setupOutput)![1]!);
    const { stderr } = await vps.cell("setup", "root@vps");
    expect(stderr).toMatch(/nothing to change.*done: /s);
    expect(stderr).not.toMatch(/does not (answer|listen)/);
  });

  test("sshd admits the user cell by a grant, and other logins stay as they were", async () => {
    expect((await vps.cell("status", "--remote", "cell@vps")).stderr).toContain("Permission denied");
    await vps.shell("cell access add ann --key /etc/key.pub --app shop --can view");
    expect(await vps.cell("status", "--remote", "cell@vps")).toMatchObject({ exit: 0 });
    expect((await vps.cell("token", "create", "--remote", "cell@vps")).stderr).toContain("ann may only view shop");
    expect(await vps.shell("/usr/sbin/sshd -T -C user=root | grep '^authorizedkeyscommand '")).toContain("none");
  });

  test("the agent's subordinate ids follow those of other users", async () => {
    await vps.shell("echo ann:300000:65536 | tee /etc/subuid >/etc/subgid; echo cell:200000:10 >>/etc/subuid");
    await vps.cell("setup", "root@vps");
    expect(await vps.shell("tail -qn 1 /etc/subuid /etc/subgid")).toBe("cell:365536:65536\n".repeat(2));
  });

  test("--remote asks for the password, also with a file as stdin, and says what to do without a terminal", async () => {
    vps.laptop.write("meter/meter.ts", METER);
    vps.laptop.write("meter/cell.toml", '[cell.capsid]\nwrite = ["/dev/ttyUSB0"]\n');
    await asAnn("deploy meter --min 1 --remote ann@vps");
    expect(await asAnn(`call meter echo - --remote ann@vps < ${vps.laptop.write("in", '"ab"\n')}`)).toContain("abab");
    const { exit, stderr } = await vps.cell("status", "--remote", "ann@vps");
    expect([exit, stderr]).toEqual([1, expect.stringContaining("NOPASSWD")]);
  });

  test("a forced command ends the prompts before the agent's binary runs", async () => {
    const forced = `SSH_ORIGINAL_COMMAND=${SET_SUDO_PROMPT} ${COMMAND_BINARY} ssh-server </dev/null 2>&1 >/dev/null`;
    expect(await vps.shell(`${forced}; true`)).toStartWith(SUDO_END);
  });

  test("doctor names a closed device, and after its advice and a reboot the service reads it", async () => {
    const found = await vps.shell(`${AS_CELL} doctor`);
    expect(found).toContain("meter lists /dev/ttyUSB0, which the user cell cannot open");
    await vps.shell(/`sudo (usermod .*?)`/.exec(found)![1]!);
    await vps.reboot();
    await vps.shell("systemctl start multi-user.target; systemctl is-active cell");
    await vps.until(SERVES);
  });

  test("under Ubuntu's own profile for bubblewrap, setup gives the agent a copy, and renews it", async () => {
    const { path, ubuntuFile } = OWN_BUBBLEWRAP;
    const profile = ["profile bwrap /usr/bin/bwrap {", "}", "profile unpriv_bwrap {", "  audit deny capability,", "}"];
    await vps.shell(`rm /etc/apparmor.d/bwrap; printf '%s\\n' '${profile.join("' '")}' >${ubuntuFile}`);
    expect((await vps.cell("setup", "root@vps")).stdout).toContain(`bubblewrap (${path}) and seccomp`);
    expect(await vps.shell("cat /run/loaded-profile")).toContain(`profile cell-bwrap "${path}"`);
    expect(await vps.shell(`stat -c '%U %G %a' ${path}`)).toBe("root cell 750\n");
    const plan = async (): Promise<string> => (await vps.cell("setup", "root@vps", "--dry-run")).stderr;
    expect(await plan()).toContain("nothing to change");
    const { profileFile } = OWN_BUBBLEWRAP;
    await vps.shell(`sed -i.new 's/flags=(.*)/flags=(unconfined)/' ${profileFile}`);
    expect(await plan(), "with the profile of 0.4.0").toContain("copy bubblewrap");
    await vps.shell(`mv ${profileFile}.new ${profileFile}`);
    await vps.shell("cd /usr/bin; cp bwrap updated; echo >>updated; mv updated bwrap");
    expect(await plan()).toContain("copy bubblewrap");
  });

  test("an upgrade replaces the unit's process, and the service and port 443 stay", async () => {
    const build = otherBuild(vps.laptop.folder, 1);
    expect(await asAnn(`upgrade --remote ann@vps --from ${build}`)).toContain("vps: upgraded");
    expect(Number(await vps.shell("stat -L -c %s /proc/$(systemctl show -P MainPID cell)/exe"))).toBe(
      statSync(build).size,
    );
    await vps.shell(SERVES);
  });

  test("--remove takes the user cell out of sshd's settings, and its shell away", async () => {
    expect(await vps.cell("setup", "root@vps", "--remove")).toMatchObject({ exit: 0 });
    expect(await vps.shell("ls /etc/ssh/sshd_config.d; getent passwd cell | cut -d: -f7")).toBe("/usr/sbin/nologin\n");
  });
});

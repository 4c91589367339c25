/** `cell exec` in the images of nginx, PostgreSQL and busybox, under an agent of root and of a normal user. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { PtyCommand } from "../../cmd/testing/pty_command.ts";
import { lacksTools, skipsWithout } from "../../lib/base/testing/mod.ts";
import { canMount } from "../../lib/host/sys/mod.ts";
import { writeLayout } from "../../lib/image/testing/mod.ts";
import { UserNode } from "../exec/user_node.ts";
import { busyboxImage, debianImage, lacksDebianImages } from "./kit/mod.ts";

const isSkipped = lacksTools("bwrap", "busybox", "ip", "setpriv") || lacksDebianImages() ||
  (!canMount() && skipsWithout("root that may mount"));
const SECOND_SERVER = "postgres --single postgres </dev/null";
const REFUSAL = /lock file "postmaster.pid" already exists|shared memory block .* is still in use/;

describe.skipIf(isSkipped).each([0, 4711])("with an agent of user %d", (uid) => {
  let node: UserNode;
  const at = (name: string): string => join(node.machine.folder, name);
  const sh = (service: string, script: string): Promise<string> => node.ok("exec", service, "--", "sh", "-ec", script);

  beforeAll(async () => {
    node = new UserNode(uid);
    await node.up();
    busyboxImage(at("busybox"));
    await node.deploy("box", '[cell]\nimage = "oci:../busybox"\nsidecars = { side = ["sleep", "9999"] }\n[cell.http]');
    await node.deploy("root", '[cell]\nimage = "oci:../busybox"\nuser = "root"\n[cell.http]');
  });
  afterAll(() => node[Symbol.asyncDispose]());

  // A command of root keeps the capability that shields its start, which has no effect.
  test.each([["box", "0+"], ["root", "0+800000000"]])(
    "a command in %s has the program's processes and IPC, and no more rights",
    async (name, capabilities) => {
      const script = `server=$(pidof httpd)
      for kind in pid ipc uts net user; do [ $(readlink /proc/$server/ns/$kind) = $(readlink /proc/self/ns/$kind) ]; done
      kill -0 $server; cat /proc/$server/root/www/index.html; echo
      grep -E '^(CapPrm|NoNewPrivs|Seccomp):' /proc/self/status; ls /proc/self/fd`;
      expect(await sh(name, script))
        .toMatch(new RegExp(`^hello\nCapPrm:\t${capabilities}\nNoNewPrivs:\t1\nSeccomp:\t2\n0\n1\n2\n3$`));
    },
  );

  test("input, exit codes and signals pass, and a command's daemons end with it", async () => {
    expect(await node.cell(["exec", "box", "--", "sh", "-c", "setsid sleep 7777 & cat; exit 7"], "in"))
      .toEqual({ exit: 7, stdout: "in", stderr: "" });
    expect(await sh("box", "ps")).not.toContain("7777");
    const trapping = await node.startScript(["box"], "trap 'exit 9' TERM; echo ready; sleep 999 & wait");
    const plain = await node.startScript(["box"], "echo ready; exec sleep 999");
    for (const running of [trapping, plain]) running.signal("SIGTERM");
    expect([await trapping.exited(), await plain.exited()]).toEqual([9, 143]);
  });

  test("a command that is killed says why", async () => {
    const restarted = await node.startScript(["box"], "echo ready; sleep 999");
    await node.ok("restart", "box");
    expect([await restarted.exited(), restarted.stderr]).toEqual([137, expect.stringMatching(/box@\d+ has ended/)]);
    expect(await node.cell(["exec", "root", "--", "sh", "-c", "kill -9 $(pidof httpd); sleep 999"]))
      .toMatchObject({ exit: 137, stderr: expect.stringMatching(/root@\d+ has ended/) });
    expect(await node.cell(["exec", "box", "--", "sh", "-c", "kill -9 $$"]))
      .toMatchObject({ exit: 137, stderr: expect.stringContaining("another process kills it") });
    const cut = await node.startScript(["box"], "echo ready; sleep 8888");
    await node.ok("restart", "nucleus");
    expect([await cut.exited(), cut.stderr]).toEqual([3, expect.stringContaining("That kills the command")]);
    expect(await sh("box", "ps")).not.toContain("8888");
  });

  test("nginx -s reload reaches the running nginx", async () => {
    cpSync(debianImage("nginx"), at("nginx"), { recursive: true });
    await node.deploy("web", '[cell]\nimage = "oci:../nginx"\n[cell.http]');
    await sh(
      "web",
      `echo 'server { listen 80; return 200 reloaded; }' >/etc/nginx/conf.d/default.conf; nginx -s reload`,
    );
    const get = String.raw`exec 3<>/dev/tcp/127.0.0.1/80; printf 'GET / HTTP/1.0\r\n\r\n' >&3; cat <&3`;
    await node.untilPrints("reloaded", "exec", "web", "--", "bash", "-c", get);
  });

  test("PostgreSQL refuses a second server from a command, from before_release and from a start", async () => {
    cpSync(debianImage("postgres"), at("postgres"), { recursive: true });
    const config = (more: string): string =>
      `[cell]\nimage = "oci:../postgres"\n${more}\n[cell.tcp]\n[cell.env]\nPOSTGRES_PASSWORD = "pw"`;
    await node.deploy("db", config(""));
    await node.untilPrints("42", "exec", "db", "--", "psql", "-U", "postgres", "-Atc", "select 42");
    await expect(sh("db", SECOND_SERVER)).rejects.toThrow(REFUSAL);
    await expect(node.deploy("db", config(`before_release = ["sh", "-c", "${SECOND_SERVER}"]`))).rejects.toThrow(
      REFUSAL,
    );
    await node.ok("stop", "db");
    await expect(node.ok("exec", "db", "--inside", "--", "true")).rejects.toThrow("no instance of db runs");
    const single = await node.startScript(["db"], `(echo "select 'ready'"; sleep 999) | postgres --single postgres`);
    await node.cell(["restart", "db"]);
    expect(await node.ok("logs", "db")).toContain("is still in use");
    single.signal("SIGTERM");
    await single.exited();
  });

  test("a command enters an instance that has started beside another command", async () => {
    await node.ok("stop", "box");
    const earlier = await node.startScript(["box"], "readlink /proc/self/ns/ipc; echo ready; sleep 999");
    await node.ok("restart", "box");
    expect(await sh("box", "pidof httpd >/dev/null; readlink /proc/self/ns/ipc")).toBe(earlier.stdout.split("\n")[0]!);
    expect(await node.ok("logs", "box")).not.toContain("outbound");
    await earlier.kill();
  });

  if (uid !== 0) return;

  test("the writes of a command are intercepted like those of its program", async () => {
    const data = 'volumes = ["/data"]\n[cell.http]\n[cell.data]\nopen_files = true';
    await node.deploy("copied", `[cell]\nimage = "oci:../busybox"\n${data}`);
    const script =
      `filters() { grep Seccomp_filters /proc/$1/status | cut -f2; }; [ $(filters self) = $(($(filters $(pidof httpd)) + 1)) ]
      echo written >/data/file; sync; cat /data/file`;
    expect(await sh("copied", script)).toBe("written");
    expect(await node.ok("health")).not.toContain("writes");
  });

  test("a terminal is the command's own, so a program may handle Ctrl-C", async () => {
    const script = "trap 'echo caught; exit 5' INT; echo ready >/dev/tty; while :; do sleep 0.1; done";
    await using terminal = new PtyCommand(node.machine, ["exec", "web", "--", "sh", "-c", script]);
    await terminal.shows("ready");
    terminal.press("\x03");
    expect(await terminal.exited()).toBe(5);
  });

  test("Ctrl-C ends a command in an image without a shell", async () => {
    const layers = [[{ path: "busybox", content: readFileSync(Bun.which("busybox")!) }]];
    writeLayout(at("bare-image"), { layers, config: { Cmd: ["/busybox", "sleep", "9999"] } });
    await node.deploy("bare", '[cell]\nimage = "oci:../bare-image"');
    const script = "/busybox ps; exec /busybox sleep 999";
    await using terminal = new PtyCommand(node.machine, ["exec", "bare", "--", "/busybox", "sh", "-c", script]);
    await terminal.shows("sleep 9999");
    terminal.press("\x03");
    expect(await terminal.exited()).toBe(130);
  });
});

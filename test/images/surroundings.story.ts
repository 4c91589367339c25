/** Tests an image's variables, the deploy's warnings, and the container of `cell doctor`. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { chmodSync } from "node:fs";
import { basename, join } from "node:path";
import { lacksTools, skipsWithout } from "../../lib/base/testing/mod.ts";
import { canMount } from "../../lib/host/sys/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";
import { until } from "../harness/mod.ts";
import { busyboxImage } from "./kit/mod.ts";

const isSkipped = lacksTools("bwrap", "busybox", "ip") || (!canMount() && skipsWithout("root that may mount"));

describe.skipIf(isSkipped)("an image", () => {
  let machine: NodeMachine;
  const deploy = async (name: string, settings: string): Promise<string> => {
    machine.write(`${name}/cell.toml`, `[cell]\nimage = "oci:../image"\n${settings}`);
    return (await machine.ok(["deploy", join(machine.folder, name)])).stderr;
  };
  const sh = async (service: string, script: string): Promise<string> =>
    (await machine.ok(["exec", service, "--", "sh", "-ec", script])).stdout;

  beforeAll(async () => {
    machine = new NodeMachine();
    busyboxImage(join(machine.folder, "image"), { config: { Env: ["PATH=/bin", "PORT=3000"] } });
    const network = 'ip link set lo up && exec "$@"';
    await machine.ok(["up"], { command: ["unshare", "-n", "sh", "-c", network, "-", machine.binary] });
  });
  afterAll(() => machine[Symbol.asyncDispose]());

  test("keeps its own PORT with the setting that the deploy names", async () => {
    expect(await deploy("web", "[cell.http]")).toMatch(/PORT=3000 with 80.*port_variables = false/);
    expect(await sh("web", "echo $HOST:$PORT")).toBe("0.0.0.0:80\n");
    expect(await deploy("web", "port_variables = false\n[cell.http]")).not.toContain("PORT");
    expect(await sh("web", "echo $HOST:$PORT")).toBe(":3000\n");
  });

  test("sees the modes of its mounts, and cannot write to them", async () => {
    chmodSync(machine.write("conf/etc/a", ""), 0o640);
    chmodSync(join(machine.folder, "conf/etc"), 0o755);
    await deploy("conf", 'mounts = { "/x" = "etc", "/a" = "etc/a" }');
    expect(await sh("conf", "stat -c %a /x /x/a /a; echo >>/a || echo >/x/b || echo no")).toBe("755\n640\n640\nno\n");
  });

  test("with cron runs as root, or is told to", async () => {
    const settings = 'command = ["crond", "-f", "-c", "/tmp"]';
    expect(await deploy("jobs", `${settings}\nuser = "1000"`)).toContain('Write user = "root"');
    expect(await deploy("jobs", settings)).not.toContain("starts cron");
    expect(await sh("jobs", "id -u")).toBe("0\n");
  });

  test("with [cell.tcp] fails its check while it does not listen, and passes it without a connection", async () => {
    const first = "nc -ll -p 81 -e true; until [ -e /tmp/go ]; do sleep 0.1; done";
    await deploy("db", `command = ["sh", "-c", "${first}; nc -ll -p 81 -e touch /tmp/seen"]\n[cell.tcp]\nport = 81`);
    const logs = (text: string): Promise<unknown> =>
      until(async () => (await machine.ok(["logs", "db"])).stdout.includes(text), text);
    await sh("db", "kill $(pidof nc)");
    await logs("ECONNREFUSED");
    await sh("db", "touch /tmp/go");
    await logs("passes again");
    expect(await sh("db", "ls /tmp")).toBe("go\n");
  });

  test.each([
    ["bwrap", "*--hostname*", /warn +images +tried a container: the start fails .*refused/],
    ["bwrap", "*__service*", /warn +sandbox .*tried a service: the start fails .*refused/],
    ["nsenter", "*", /warn +sandbox .*cannot enter it .*refused[^]*warn +images .*cannot enter it .*refused/],
  ])("is what doctor starts and enters, so it finds a %s that refuses %s", async (program, words, finding) => {
    expect((await machine.cell(["doctor"])).stdout).toMatch(/ok +sandbox .*entered it[^]*ok +images .*entered it/);
    const script = `case "$*" in ${words}) echo refused >&2; exit 1; esac; exec ${Bun.which(program)} "$@"`;
    const folder = join(machine.folder, `${program}-${words.length}`);
    chmodSync(machine.write(join(basename(folder), program), `#!/bin/sh\n${script}`), 0o755);
    const command = ["env", `PATH=${folder}:${process.env["PATH"]}`, machine.binary];
    expect((await machine.cell(["doctor"], { command })).stdout).toMatch(finding);
  });
});

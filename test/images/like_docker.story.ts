/** Runs one image under podman and under Cell, and compares what its program sees and what happens to it. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { chmodSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { DOCKER_DIFFERENCES } from "../../scripts/reference/docker_differences.ts";
import { NodeMachine } from "../agent/harness/mod.ts";
import { until } from "../harness/mod.ts";
import { PROBES } from "./docker_probes.ts";
import { busyboxImage, lacksPodman, Podman } from "./kit/mod.ts";

const PROBE_SCRIPT = Object.entries(PROBES)
  .map(([name, script]) => `echo '## ${name}'; (${script}) 2>/dev/null`).join("\n");
const MODES = { "plain": 0o644, "key": 0o600, "script": 0o755, "sub/shared": 0o640 };
/** Notes which of three processes get the stop signal. */
const STOPPING = `note() { trap "echo $1 >>/data/stops; $2" USR1; }
(note child exit; while sleep 0.1; do :; done) &
note program 'sleep 0.3; exit 0'; touch /ready; while sleep 0.1; do :; done`;

let machine: NodeMachine;
let podman: Podman;

function at(name: string): string {
  return join(machine.folder, name);
}

function answersIn(output: string): Map<string, string> {
  return new Map(
    output.split(/^## /m).slice(1).map((part) => {
      const [name = "", ...lines] = part.trim().split("\n");
      return [name, lines.join(" ").replace(/\s+/g, " ")];
    }),
  );
}

/** Expects the same answers, except exactly those that the list explains. */
function expectAlike(underPodman: string, underCell: string): void {
  const expected = answersIn(underPodman);
  const found = answersIn(underCell);
  expect([...found.keys()]).toEqual(Object.keys(PROBES));
  const surprises = [...found].filter(([name, answer]) => (answer !== expected.get(name)) !== isListed(name));
  expect(surprises.map(([name, cell]) => ({ name, podman: expected.get(name), cell }))).toEqual([]);
}

function isListed(name: string): boolean {
  return DOCKER_DIFFERENCES.some(({ probes }) => probes.includes(name));
}

async function cell(...args: string[]): Promise<string> {
  return (await machine.ok(args)).stdout;
}

describe.skipIf(lacksPodman() || lacksTools("bwrap", "busybox", "slirp4netns"))("beside podman", () => {
  beforeAll(async () => {
    machine = new NodeMachine();
    podman = await Podman.start();
    await machine.ok(["up"], {
      command: ["unshare", "-n", "sh", "-c", 'ip link set lo up && exec "$@"', "-", machine.binary],
    });
    const layer = [
      { path: "probe", content: PROBE_SCRIPT },
      { path: "etc/passwd", content: "root:x:0:0::/root:/bin/sh\napp:x:1000:1000::/home/app:/bin/sh\n" },
      { path: "etc/group", content: "root:x:0:\napp:x:1000:\nvideo:x:44:root,app\n" },
      { path: "home/app/", uid: 1000 },
      { path: "data/seed", content: "seeded\n", mode: 0o640 },
    ];
    const config = {
      Cmd: ["sh", "-c", "sh /probe >/tmp/seen; exec httpd -f -p 80 -h /www"],
      Env: ["PATH=/bin", "OWN=image", "PORT=3000"],
      Volumes: { "/data": {} },
      WorkingDir: "/www",
    };
    busyboxImage(at("image"), { layers: [layer], config });
    for (const [name, mode] of Object.entries(MODES)) chmodSync(machine.write(`app/conf/${name}`, name), mode);
    machine.write(
      "app/cell.toml",
      `[cell]
      image = "oci:../image"
      port_variables = false
      mounts = { "/conf" = "conf", "/single.conf" = "conf/plain" }
      env = { GIVEN = "service" }
      [cell.http]
      [cell.capsid]
      memory = "256MB"
      cpu = "50%"`,
    );
    const mounts = ["-v", `${at("app/conf")}:/conf:ro`, "-v", `${at("app/conf/plain")}:/single.conf:ro`];
    await podman.run("app", at("image"), ...mounts, "-e", "GIVEN=service", "--memory", "256m", "--cpus", "0.5");
    await cell("deploy", at("app"));
    await until(
      async () => (await podman.ok("exec", "app", "ps")).includes(" httpd -f -p 80 -h /www\n"),
      "podman's server",
    );
  });
  afterAll(async () => {
    await podman[Symbol.asyncDispose]();
    await machine[Symbol.asyncDispose]();
  });

  test("a program sees the same, except for the listed differences", async () => {
    const command = ["cat", "/tmp/seen"];
    const seen = await Promise.all([podman.ok("exec", "app", ...command), cell("exec", "app", "--", ...command)]);
    expectAlike(...seen);
  });

  test("so does a command of exec, among the program's processes", async () => {
    const command = ["sh", "/probe"];
    expectAlike(await podman.ok("exec", "app", ...command), await cell("exec", "app", "--", ...command));
  });

  test("each listed difference has a probe", () => {
    expect(DOCKER_DIFFERENCES.flatMap(({ probes }) => probes).filter((name) => !(name in PROBES))).toEqual([]);
  });

  test("only a program that catches the image's stop signal gets it, and has time to end", async () => {
    busyboxImage(at("stopping"), { config: { Cmd: ["sh", "-c", STOPPING], StopSignal: "SIGUSR1" } });
    machine.write("volume/stops", "");
    await podman.run("stopping", at("stopping"), "-v", `${at("volume")}:/data`);
    await podman.ok("exec", "stopping", "sh", "-c", "until test -e /ready; do sleep 0.1; done");
    await podman.ok("stop", "stopping");
    machine.write("stop/cell.toml", '[cell]\nimage = "oci:../stopping"\nvolumes = ["/data"]');
    await cell("deploy", at("stop"));
    await cell("stop", "stop");
    const stops = [at("volume/stops"), join(machine.home, "data/stop/volumes/data/stops")];
    expect(stops.map((path) => readFileSync(path, "utf8"))).toEqual(["program\n", "program\n"]);
  });
});

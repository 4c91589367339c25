/** Programs from Debian's packages that notice how their container is made behave alike under podman and under Cell. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools, skipsWithout } from "../../../lib/base/testing/mod.ts";
import { NodeMachine } from "../../agent/harness/mod.ts";
import { until } from "../../harness/mod.ts";
import { lacksPodman, Podman } from "../kit/mod.ts";
import { type SERVER_RECIPES, SERVERS_FOLDER } from "./recipes.ts";

type Name = keyof typeof SERVER_RECIPES;

/** Five of Cell's health checks. */
const IDLE_SECONDS = 26;
const isSkipped = lacksPodman() || lacksTools("bwrap") ||
  (!existsSync(join(SERVERS_FOLDER, "installed")) &&
    skipsWithout("the images of test/images/servers/install_tools.ts"));

let machine: NodeMachine;
let podman: Podman;

/** Starts an image under both. Returns what the deploy has said. */
async function start(name: Name, settings: string, ...options: string[]): Promise<string> {
  const image = join(SERVERS_FOLDER, name);
  machine.write(`${name}/cell.toml`, `[cell]\nimage = "oci:${image}"\n${settings}`);
  const [{ stderr }] = await Promise.all([machine.ok(["deploy", name]), podman.run(name, image, ...options)]);
  return stderr;
}

/** Runs a script in both containers. */
function inBoth(name: Name, script: string): Promise<[underPodman: string, underCell: string]> {
  const underCell = machine.ok(["exec", name, "--", "sh", "-ec", script]).then(({ stdout }) => stdout);
  return Promise.all([podman.ok("exec", name, "sh", "-ec", script), underCell]);
}

async function untilBothHave(name: Name, ...files: string[]): Promise<void> {
  const script = `if ls ${files.join(" ")} >/dev/null 2>&1; then echo yes; fi`;
  await until(async () => (await inBoth(name, script)).every((answer) => answer === "yes\n"), files.join());
}

describe.skipIf(isSkipped)("beside podman", () => {
  beforeAll(async () => {
    machine = new NodeMachine();
    podman = await Podman.start();
    await machine.ok(["up"], {
      command: ["unshare", "-n", "sh", "-c", 'ip link set lo up && exec "$@"', "-", machine.binary],
    });
    await start("mariadb", "[cell.tcp]");
  });
  afterAll(async () => {
    await podman[Symbol.asyncDispose]();
    await machine[Symbol.asyncDispose]();
  });

  test("s6 stops its services in order", async () => {
    const ofPodman = machine.write("volume/stops", "");
    await start("s6", "", "-v", `${join(machine.folder, "volume")}:/data`);
    await untilBothHave("s6", "/tmp/app", "/tmp/db");
    await Promise.all([podman.ok("stop", "s6"), machine.ok(["stop", "s6"])]);
    const stops = [ofPodman, join(machine.home, "data/s6/volumes/data/stops")].map((path) =>
      readFileSync(path, "utf8")
    );
    expect(stops).toEqual(["app\ndb\n", "app\ndb\n"]);
  });

  test("a JVM sizes its heap and its threads by the limits, also in a command", async () => {
    await start("java", '[cell.capsid]\nmemory = "512MB"\ncpu = "100%"', "--memory", "512m", "--cpus", "1");
    await untilBothHave("java", "/tmp/settings");
    const filter = "grep -E 'Effective CPU Count|Memory Limit| MaxHeapSize' | tr -s ' ' | sort";
    const ofCommand = "/usr/lib/jvm/default-java/bin/java -XshowSettings:system -XX:+PrintFlagsFinal -version 2>&1";
    for (const source of ["cat /tmp/settings", ofCommand]) {
      const [underPodman, underCell] = await inBoth("java", `${source} | ${filter}`);
      expect(underPodman).toContain("MaxHeapSize = 134217728");
      expect(underCell).toBe(underPodman);
    }
  });

  test("cron runs its jobs as root", async () => {
    await start("cron", "");
    await untilBothHave("cron", "/tmp/ran");
    expect(await inBoth("cron", "cat /tmp/ran")).toEqual(["ran as root\n", "ran as root\n"]);
    machine.write("other/cell.toml", `[cell]\nimage = "oci:${join(SERVERS_FOLDER, "cron")}"\nuser = "1000"`);
    expect((await machine.cell(["deploy", "other", "--dry-run"])).stderr).toContain('user = "root"');
  });

  test("an idle MariaDB blocks no client", async () => {
    const ask = (options: string, query: string): Promise<string[]> =>
      inBoth("mariadb", `mariadb --no-defaults ${options} -Nse "${query}"`);
    const uptimes = async (): Promise<number[]> =>
      (await ask("-S /tmp/socket", "show status like 'Uptime'")).map((row) => Number(row.split("\t")[1]));
    await until(async () => Math.min(...await uptimes()) >= IDLE_SECONDS, "the databases to have been idle");
    expect(await ask('-h "$HOSTNAME"', "select 42")).toEqual(["42\n", "42\n"]);
  });
});

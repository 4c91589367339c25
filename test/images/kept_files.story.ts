/** The files that an image writes outside of volumes. The tests of one service build on each other. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { MockRegistry } from "../../lib/image/testing/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";
import { type Finished, until } from "../harness/mod.ts";
import { busyboxImage } from "./kit/mod.ts";

/** The sidecar counts its starts in its own root, and shows them in the instance's log. */
const SIDECAR = 'sidecars.count = ["sh", "-c", "printf x >>/tmp/starts; echo starts=$(cat /tmp/starts); sleep 999"]';

describe.skipIf(process.platform !== "linux" || lacksTools("bwrap", "busybox"))("the root of an image", () => {
  let node: NodeMachine;
  const sh = async (service: string, script: string, ...options: string[]): Promise<string> =>
    (await node.ok(["exec", service, ...options, "--", "sh", "-c", script])).stdout;
  const inside = (service: string, script: string): Promise<string> => sh(service, script, "--inside");
  const PHOTO = "cat /www/photo.jpg || echo none";

  function deploy(folder: string, settings: string, ...args: string[]): Promise<Finished> {
    node.write(`${folder}/cell.toml`, `[cell]\nimage = "oci:${join(node.folder, "image")}"\n${settings}\n[cell.http]`);
    return node.cell(["deploy", `./${folder.split("/")[0]}`, "--observe", "0s", ...args], { cwd: node.folder });
  }

  beforeAll(async () => {
    node = await NodeMachine.up();
    busyboxImage(join(node.folder, "image"));
  });
  afterAll(() => node[Symbol.asyncDispose]());

  test("lasts through a restart, a crash, a new secret and a reboot, also in a sidecar", async () => {
    expect((await deploy("web", SIDECAR)).exit).toBe(0);
    await inside("web", "echo photo >/www/photo.jpg; rm /www/index.html");
    const crash = async (): Promise<void> => {
      const [pid] = await node.pids("web");
      process.kill(pid!, "SIGKILL");
      await node.untilInstances("web", "a new process", ([one]) => one?.state === "up" && one.pid !== pid);
    };
    for (
      const disturb of [
        () => node.ok(["restart", "web"]),
        crash,
        () => node.ok(["secret", "set", "web", "TOKEN"], { stdin: "new" }),
        () => node.ok(["down"]).then(() => node.ok(["up"])),
      ]
    ) {
      await disturb();
      await node.untilUp("web", 1);
      expect(await inside("web", "ls /www")).toBe("photo.jpg\n");
    }
    await until(async () => (await node.ok(["logs", "web"])).stdout.includes("starts=xxxxx"), "the fifth start");
  });

  test("is not discarded unasked while the service is stopped, and can be read then", async () => {
    await node.ok(["stop", "web"]);
    expect(await sh("web", PHOTO)).toBe("photo\n");
    const refused = await deploy("web", "");
    expect([refused.exit, refused.stderr]).toEqual([2, expect.stringMatching(/\/www\/photo\.jpg.*--yes/s)]);
    expect((await deploy("web", SIDECAR, "--env", "A=1")).exit).toBe(2);
    expect((await deploy("web", SIDECAR)).exit).toBe(0);
    expect(await inside("web", PHOTO)).toBe("photo\n");
  });

  test("outlasts a release that fails, and is new in one that passes", async () => {
    expect((await deploy("web", 'command = ["false"]', "--yes")).exit).toBe(1);
    expect(await inside("web", PHOTO)).toBe("photo\n");
    expect((await deploy("web", "", "--yes")).exit).toBe(0);
    expect(await inside("web", PHOTO)).toBe("none\n");
  });

  test("is not discarded by a rollback unasked, and goes with its service", async () => {
    await inside("web", "echo note >/www/note.txt");
    const refused = await node.cell(["rollback", "web"]);
    expect([refused.exit, refused.stderr]).toEqual([2, expect.stringContaining("/www/note.txt")]);
    await node.ok(["rollback", "web", "--yes"]);
    expect(await inside("web", PHOTO)).toBe("photo\n");
    await node.ok(["rm", "web", "--yes"]);
    await until(() => readdirSync(join(node.home, "containers")).length === 0, "the files to be deleted");
  });

  test("is new for other variables, which an entrypoint may write into files only once", async () => {
    const command = 'command = ["sh", "-c", "[ -e /etc/a ] || echo $A >/etc/a; exec httpd -f -p 80"]';
    for (const value of [1, 2, 3]) expect((await deploy("once", command, "--env", `A=${value}`)).exit).toBe(0);
    expect(await inside("once", "cat /etc/a; env | grep KEPT_FOLDER; true")).toBe("3\n");
    const folders = new Bun.Glob("containers/once/*/*");
    await until(
      () => [...folders.scanSync({ cwd: node.home, onlyFiles: false })].length === 2,
      "the first to be deleted",
    );
  });

  test("loses the pid file of a killed program, which would refuse to start beside itself", async () => {
    const script = "[ -e /www/httpd.pid ] && exit 1; echo $$ >/www/httpd.pid; exec httpd -f -p 80";
    expect((await deploy("locked", `command = ["sh", "-c", "${script}"]`)).exit).toBe(0);
    await inside("locked", "echo photo >/www/photo.jpg");
    const [pid] = await node.pids("locked");
    process.kill(pid!, "SIGKILL");
    await node.untilInstances("locked", "a new process", ([one]) => one?.state === "up" && one.pid !== pid);
    expect(await inside("locked", PHOTO)).toBe("photo\n");
  });

  test("goes to the successor of the instance that stayed", async () => {
    expect((await deploy("many", "", "--instances", "3")).exit).toBe(0);
    await node.ok(["scale", "many", "1"]);
    await node.untilUp("many", 1);
    await inside("many", "echo photo >/www/photo.jpg");
    await node.ok(["restart", "many"]);
    expect(await inside("many", PHOTO)).toBe("photo\n");
  });

  test("the volumes of a removed service get the newest image of a tag without a version only if asked", async () => {
    using registry = new MockRegistry(join(node.folder, "image"));
    const command = 'command = ["sh", "-c", "echo row >/data/rows; exec httpd -f -p 80"]';
    node.write("db/cell.toml", `[cell]\nimage = "${registry.reference}"\n${command}\nvolumes = ["/data"]\n[cell.http]`);
    const line = ["deploy", join(node.folder, "db"), "--observe", "0s"];
    await node.ok(line);
    await node.ok(["rm", "db", "--yes"]);
    const refused = await node.cell(line);
    expect([refused.exit, refused.stderr]).toEqual([2, expect.stringMatching(/data\/db.*newer image.*--pull/)]);
    await node.ok([...line, "--pull"]);
  });

  test("is kept and asked about in an application", async () => {
    node.write("shop/cell.toml", '[app]\nname = "shop"');
    expect((await deploy("shop/site", "")).exit).toBe(0);
    expect((await deploy("shop/site", 'workdir = "/tmp"')).exit).toBe(0);
    await inside("site", "echo photo >/www/photo.jpg");
    await node.ok(["stop", "site"]);
    expect((await deploy("shop/site", "")).stderr).toContain("add --yes");
    expect((await node.cell(["rollback", "./shop"], { cwd: node.folder })).stderr).toContain("add --yes");
    await node.ok(["restart", "site"]);
    await node.ok(["secret", "set", "site", "TOKEN"], { stdin: "new" });
    expect(await inside("site", PHOTO)).toBe("photo\n");
    await node.ok(["rm", "site", "--yes"]);
    await until(() => !existsSync(join(node.home, "containers/site")), "the files to be deleted");
  });
});

/** Folders and devices of the machine in an image. The agent has mounts of its own, so a test can take a NAS away. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { chownSync, copyFileSync, existsSync, mkdirSync, readFileSync, rmdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { lacksTools, skipsWithout } from "../../lib/base/testing/mod.ts";
import { canMount } from "../../lib/host/sys/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";
import { type Finished, TestCluster, until } from "../harness/mod.ts";
import { busyboxImage } from "./kit/mod.ts";

const isSkipped = lacksTools("bwrap", "busybox", "ip", "setpriv", "nsenter") ||
  (!canMount() && skipsWithout("root that may mount"));
/** A character device like /dev/zero, a disk, a link to each, and the devices of slirp4netns and FUSE. */
const DEVICES =
  `mount -t tmpfs none "$0" && cp -a /dev/null /dev/zero /dev/full /dev/*random /dev/tty "$0" && cd "$0" &&
  mkdir dri shm pts serial net && mknod -m 666 net/tun c 10 200 && mknod fuse c 10 229 &&
  mknod -m 666 dri/card0 c 1 5 && mknod -m 666 ttyUSB0 c 1 5 && mknod -m 666 odd b 7 0 &&
  ln -s ../ttyUSB0 serial/stick && ln -s odd alias && cd / && mount --move "$0" /dev`;

describe.skipIf(isSkipped).each([0, 4711])("with an agent of user %d", (uid) => {
  let machine: NodeMachine;
  let holder: Bun.Subprocess<"pipe", "pipe">;
  const at = (name: string): string => join(machine.folder, name);
  const enter = (): string[] => ["nsenter", `--target=${holder.pid}`, "--mount", "--net"];
  const asUser =
    (): string[] => [...enter(), "setpriv", `--reuid=${uid}`, `--regid=${uid}`, "--clear-groups", at("cell")];
  const cell = (...args: string[]): Promise<Finished> => machine.cell(args, { command: asUser() });
  const ok = async (...args: string[]): Promise<string> => (await machine.ok(args, { command: asUser() })).stdout;
  const onMachine = async (script: string): Promise<void> => {
    expect(await Bun.spawn([...enter(), "sh", "-ec", script], { stderr: "inherit" }).exited).toBe(0);
  };
  const source = (name: string, settings: string): string => {
    machine.write(`${name}/cell.toml`, `[cell]\nimage = "oci:../image"\n${settings}\n[cell.http]`);
    return at(name);
  };
  const mountNas = (): Promise<void> => onMachine(`mount --bind ${at("disk")} ${at("nas")}`);

  beforeAll(async () => {
    machine = new NodeMachine();
    busyboxImage(at("image"));
    copyFileSync(machine.binary, at("cell"));
    for (const name of ["nas", "dev", "sockets", "away", "music/stick", "disk/albums"]) {
      mkdirSync(at(name), { recursive: true });
    }
    machine.write("disk/photo", "a photo\n");
    machine.write("music/song", "a song\n");
    machine.write("fstab", `nas:/photos ${at("nas")} nfs defaults 0 0\n`);
    for (const name of ["", "disk", "disk/albums", "music"]) chownSync(at(name), uid, uid);
    holder = Bun.spawn(["unshare", "-mn", "sh", "-c", "ip link set lo up && echo ready && exec cat"], {
      stdin: "pipe",
    });
    await holder.stdout.getReader().read();
    await onMachine(`mount --bind ${at("fstab")} /etc/fstab; sh -c '${DEVICES}' ${at("dev")}`);
    // systemd shares all mounts.
    await onMachine("mount -t tmpfs none /dev/shm; mount --make-rshared /");
    await ok("up");
  });
  afterAll(async () => {
    await cell("down");
    holder.kill();
    await machine[Symbol.asyncDispose]();
  });

  test("an image reads and writes its folders, and uses its devices", async () => {
    const settings = `mounts = { "/library" = "{host:${at("nas")}}", "/music" = "{host:${
      at("music")
    }:ro}", "/albums" = "{host:${at("nas/albums")}:ro}" }
      devices = ["/dev/dri", "/dev/serial/stick"]`;
    expect((await cell("deploy", source("photos", settings))).stderr).toContain(`${at("nas")} is not mounted`);
    await mountNas();
    await ok("deploy", at("photos"));
    const script =
      `cat /library/photo /music/song; echo new >/library/new; cat /dev/dri/card0 /dev/serial/stick | head -c3 | wc -c
      touch /library/albums/new; for refused in "touch /music/new" "touch /albums/new" "ls /dev/ttyUSB0" ${
        uid === 0 ? '"chmod 600 /dev/dri/card0"' : ""
      }; do
        if $refused; then echo $refused; fi; done`;
    expect(await ok("exec", "photos", "--", "sh", "-ec", script)).toBe("a photo\na song\n3\n");
    expect(readFileSync(at("disk/new"), "utf8")).toBe("new\n");
  });

  test("the start of an image leaves the machine's mounts alone", () => onMachine("mountpoint -q /dev/shm"));

  test("a disk that is mounted later below a read-only folder cannot be written", async () => {
    await onMachine(`mount -t tmpfs none ${at("music/stick")}`);
    expect((await cell("exec", "photos", "--", "touch", "/music/stick/new")).stderr).toContain("Read-only");
  });

  test("a device that is plugged in again is a finding, and commands still run", async () => {
    await onMachine("rm /dev/ttyUSB0; mknod -m 666 /dev/ttyUSB0 c 1 5");
    expect(await cell("health", "--all")).toMatchObject({
      exit: 1,
      stdout: expect.stringContaining("/dev/serial/stick was"),
    });
    expect(await ok("exec", "photos", "--", "cat", "/music/song")).toBe("a song\n");
    await ok("restart", "photos");
    await ok("health", "--all");
  });

  test("without its NAS, a running instance is a finding, takes commands, and is not replaced", async () => {
    await onMachine(`umount ${at("nas")}`);
    const absence = expect.stringContaining(`${at("nas")} is not mounted`);
    expect(await cell("health", "--all")).toMatchObject({ exit: 1, stdout: absence });
    expect(await cell("restart", "photos")).toMatchObject({ exit: 1, stderr: absence });
    expect(await ok("exec", "photos", "--", "cat", "/library/photo")).toBe("a photo\n");
    await mountNas();
  });

  test("a rollback to a release whose folder is gone fails, and leaves nothing waiting", async () => {
    mkdirSync(at("old"));
    await ok("deploy", source("back", `mounts = { "/old" = "{host:${at("old")}}" }`));
    await ok("deploy", source("back", ""), "--observe", "0");
    rmdirSync(at("old"));
    expect(await cell("rollback", "back")).toMatchObject({
      exit: 1,
      stderr: expect.stringContaining("does not exist"),
    });
    expect(JSON.parse(await ok("ps", "back", "--json"))).toMatchObject([{ release: 2, state: "up" }]);
    await ok("rm", "back");
  });

  test("no image gets a folder through a link that another may have made", async () => {
    await ok("exec", "photos", "--", "ln", "-s", at("music"), "/library/planted");
    const { stderr } = await cell("deploy", source("other", `mounts = { "/a" = "{host:${at("nas/planted")}}" }`));
    expect(stderr).toContain("which an image may have made");
  });

  test("a NAS that does not answer does not block the agent, also behind a link", async () => {
    const mount =
      `exec 3<>/dev/fuse; mount -i -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0,allow_other nas "$0"`;
    await using server = Bun.spawn([...enter(), "sh", "-ec", `${mount}; echo ready; exec sleep 600`, at("away")]);
    await server.stdout.getReader().read();
    symlinkSync(at("away"), at("to-away"));
    const { stderr } = await cell("deploy", source("other", `mounts = { "/a" = "{host:${at("to-away")}}" }`));
    expect(stderr).toContain(`the server of ${at("away")} does not answer`);
  });

  test("after a reboot without the NAS, the service waits with a finding, and starts when it is back", async () => {
    await ok("down");
    await onMachine(`umount ${at("nas")}`);
    await cell("up");
    await until(async () => (await cell("health")).stdout.includes(`${at("nas")} is not mounted`), "the finding");
    await mountNas();
    await until(
      async () => (await cell("exec", "--inside", "photos", "--", "cat", "/library/new")).exit === 0,
      "the start",
    );
  });

  test("the home has nothing of the folders, and removing the service leaves them", async () => {
    const saved = [...new Bun.Glob("**/photo").scanSync(machine.home)];
    expect(saved).toEqual([]);
    await ok("rm", "photos");
    expect(["disk/photo", "disk/new", "music/song"].map((name) => existsSync(at(name)))).toEqual([true, true, true]);
  });

  test("a deploy refuses what would give the image the machine, also through links", async () => {
    symlinkSync(join(machine.home, "keys"), at("to-keys"));
    symlinkSync("/run", at("to-run"));
    await using daemon = Bun.spawn([
      ...enter(),
      process.execPath,
      "-e",
      `Bun.serve({ unix: "${at("sockets/incus.socket")}", fetch() {} })`,
    ]);
    await until(() => daemon.exitCode !== null || existsSync(at("sockets/incus.socket")), "the socket");
    const refusals = [
      [`mounts = { "/a" = "{host:${at("to-keys")}:ro}" }`, "belongs to the cell home"],
      [`mounts = { "/a" = "{host:${machine.folder}:ro}" }`, "holds the cell home"],
      [`mounts = { "/a" = "{host:${at("to-run")}}" }`, "leads to /run"],
      [`mounts = { "/a" = "{host:${at("sockets")}:ro}" }`, "holds the socket"],
      [`mounts = { "/a" = "{host:${at("sockets/incus.socket")}}" }`, "neither a folder nor a plain file"],
      [`mounts = { "/a" = "{host:${at("absent")}}" }`, "does not exist"],
      ['devices = ["/dev/alias"]', "is a disk"],
    ] as const;
    for (const [line, why] of refusals) {
      expect(await cell("deploy", source("refused", line))).toMatchObject({
        exit: 1,
        stderr: expect.stringContaining(why),
      });
    }
    expect([existsSync(at("absent")), await ok("ps", "--json")]).toEqual([false, "[]\n"]);
  });
});

test.skipIf(isSkipped)("the cluster runs an image only on the node that has its folder", async () => {
  await using machine = new NodeMachine();
  const folder = join(machine.folder, "nas");
  machine.write("nas/photos/index.html", "photos");
  const hiding = ["unshare", "-m", "sh", "-c", 'mount -t tmpfs none "$0" && exec "$@"', folder, machine.binary];
  await using cluster = await TestCluster.start({ bare: { command: hiding }, attic: {}, cellar: { command: hiding } });
  const bare = cluster.node("bare");
  busyboxImage(join(bare.folder, "image"));
  bare.write(
    "photos/cell.toml",
    `[cell]\nimage = "oci:../image"\nmounts = { "/www" = "{host:${folder}/photos}" }\n[cell.http]`,
  );
  await bare.ok(["deploy", "photos", "--keep", "2"]);
  const instances = await bare.json<{ node: string }[]>(["ps", "photos", "--all", "--json"]);
  expect(instances.map(({ node }) => node)).toEqual(["attic", "attic"]);
});

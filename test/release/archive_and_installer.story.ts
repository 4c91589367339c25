import { expect, test } from "bun:test";
import { copyFileSync, existsSync, mkdirSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { listInSums, packRelease } from "../../scripts/release_archive.ts";
import { Machine } from "../harness/mod.ts";

const ROOT = join(import.meta.dir, "../..");

test("an unknown platform is refused with the list of known ones", () => {
  const released = Bun.spawnSync([process.execPath, join(ROOT, "scripts/release.ts"), "amiga"], { stderr: "pipe" });
  expect(released.success).toBe(false);
  expect(released.stderr.toString()).toContain("linux-arm64-musl");
});

test("a release adds to its folder, and its archives have the licences", async () => {
  await using machine = new Machine();
  const lines: string[] = [];
  for (const platform of ["linux-x64", "linux-arm64", "linux-x64"]) {
    lines.push(await packRelease(machine.write("cell", `build ${lines.length}`), platform, machine.folder));
    listInSums(machine.folder, lines.at(-1)!);
  }
  expect(await Bun.file(join(machine.folder, "SHA256SUMS")).text()).toBe(`${lines[1]}\n${lines[2]}\n`);
  expect(await packRelease(machine.write("cell", "build 0"), "linux-x64", machine.folder)).toBe(lines[0]!);
  const { stdout } = await machine.cell(["-xJOf", "cell-linux-x64.tar.xz", "THIRD_PARTY_LICENSES.md"], {
    command: ["tar"],
  });
  for (const name of ["Bun", "LGPL-2.0", "typescript", "pako", "@types/node"]) expect(stdout).toContain(`# ${name}`);
});

test.skipIf(lacksTools("bsdtar"))("the tar of macOS is enough to pack a release", async () => {
  await using machine = new Machine();
  symlinkSync(Bun.which("bsdtar")!, join(machine.folder, "tar"));
  machine.write("cell", "the binary");
  const script = `await (await import(process.argv[1])).packRelease("cell", "linux-x64", ".")`;
  const options = { command: [process.execPath, "-e", script], env: { PATH: machine.folder } };
  expect(await machine.cell([join(ROOT, "scripts/release_archive.ts")], options)).toMatchObject({
    exit: 0,
    stderr: "",
  });
  expect((await machine.cell(["-xJOf", "cell-linux-x64.tar.xz", "cell"], { command: ["tar"] })).stdout).toBe(
    "the binary",
  );
});

/** A release for this machine whose binary is a script that says its version. */
async function release(
  machine: Machine,
  binary = machine.write("cell", "#!/bin/sh\necho cell 1.2.3\n"),
): Promise<string> {
  const folder = join(machine.folder, "a release");
  mkdirSync(folder);
  const platform = `${process.platform}-${process.arch}`;
  const sums = [await packRelease(binary, platform, folder), await packRelease(binary, `${platform}-musl`, folder)];
  await Bun.write(join(folder, "SHA256SUMS"), `${"0".repeat(64)}  cell-other.tar.xz\n${sums.join("\n")}\n`);
  copyFileSync(join(ROOT, "scripts/install.sh"), join(folder, "install.sh"));
  return folder;
}

test("install.sh puts the binary for this machine into an empty prefix, from a folder and from a URL", async () => {
  await using machine = new Machine();
  const folder = await release(machine);
  const server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: ({ url }) => new Response(Bun.file(join(folder, new URL(url).pathname))),
  });
  const script = join(folder, "install.sh");
  for (const from of [[], [folder], [`file://${folder}`], [`http://127.0.0.1:${server.port}`]]) {
    const prefix = join(machine.folder, "to", `p ${from.length}`);
    const installed = await machine.cell([script, "--prefix", prefix, ...from], { command: ["sh"] });
    expect(installed, from.join()).toMatchObject({ exit: 0, stderr: "" });
    expect(installed.stdout).toStartWith(`cell 1.2.3 is in ${prefix}/bin\nTo find it as cell: export PATH=`);
    expect(readdirSync(join(prefix, "bin"))).toEqual(["cell"]);
    rmSync(prefix, { recursive: true });
  }
  await server.stop(true);
});

const canMount = process.platform === "linux" &&
  Bun.spawnSync(["unshare", "-Urm", "mount", "-t", "tmpfs", "-o", "noexec", "tmpfs", "/mnt"]).success;

test.skipIf(!canMount)("install.sh needs no temporary folder from which programs run, and leaves no half", async () => {
  await using machine = new Machine();
  const folder = await release(machine);
  const temporary = join(machine.folder, "tmp");
  mkdirSync(temporary);
  const install = async (prefix: string) => {
    const script = `mount -t tmpfs -o noexec tmpfs "$TMPDIR" && sh "$1" --prefix "$2"`;
    const command = ["unshare", "-Urm", "env", `TMPDIR=${temporary}`, "sh", "-c", script, "-"];
    return await machine.cell([join(folder, "install.sh"), prefix], { command });
  };
  const prefix = join(machine.folder, "prefix");
  expect(await install(prefix)).toMatchObject({ exit: 0, stderr: "" });
  const broken = machine.write("cell", "#!/bin/sh\nexit 1\n");
  rmSync(folder, { recursive: true });
  await release(machine, broken);
  expect(await install(prefix)).toMatchObject({ exit: 1, stderr: expect.stringContaining("cell does not run here") });
  expect(readdirSync(join(prefix, "bin"))).toEqual(["cell"]);
  expect(Bun.spawnSync([join(prefix, "bin/cell")]).stdout.toString()).toBe("cell 1.2.3\n");
});

test.skipIf(!canMount)("install.sh says that /proc is missing, where the binary could only crash", async () => {
  await using machine = new Machine();
  const command = ["unshare", "-Urm", "sh", "-c", 'mount -t tmpfs tmpfs /proc && sh "$@"', "-"];
  const args = [join(await release(machine), "install.sh"), "--prefix", join(machine.folder, "prefix")];
  expect(await machine.cell(args, { command })).toMatchObject({
    exit: 1,
    stderr: expect.stringContaining("needs /proc"),
  });
});

test.skipIf(!canMount || process.arch !== "x64")("install.sh names SSE4.2 on a processor without it", async () => {
  await using machine = new Machine();
  const prefix = join(machine.folder, "prefix");
  const args = [join(await release(machine), "install.sh"), "--prefix", prefix];
  const installWith = (flags: string) => {
    const cpuinfo = machine.write("cpuinfo", `processor\t: 0\nflags\t\t: ${flags}\n`);
    const command = ["unshare", "-Urm", "sh", "-c", 'mount --bind "$0" /proc/cpuinfo && sh "$@"', cpuinfo];
    return machine.cell(args, { command });
  };
  expect(await installWith("fpu sse sse2 pni cx16"))
    .toMatchObject({ exit: 1, stderr: expect.stringContaining("this processor has no SSE4.2") });
  expect(existsSync(prefix)).toBe(false);
  expect(await installWith("fpu sse sse2 sse4_1 sse4_2 popcnt")).toMatchObject({ exit: 0 });
});

test("install.sh installs nothing that is damaged or missing, and says what", async () => {
  await using machine = new Machine();
  const folder = await release(machine);
  const prefix = join(machine.folder, "prefix");
  const refused = async (...args: string[]) => {
    const { exit, stderr } = await machine.cell([join(folder, "install.sh"), "--prefix", prefix, ...args], {
      command: ["sh"],
    });
    expect([exit, existsSync(prefix)]).toEqual([1, false]);
    return stderr;
  };
  expect(await refused("/nowhere")).toBe("install.sh: there is no /nowhere/SHA256SUMS\n");
  expect(await refused("--dry-run")).toContain("there is no option --dry-run");
  const sums = await Bun.file(join(folder, "SHA256SUMS")).text();
  await Bun.write(join(folder, "SHA256SUMS"), sums.replaceAll(/^[0-9a-f]{64}/gm, "f".repeat(64)));
  expect(await refused()).toContain("is damaged: its SHA-256 is");
  await Bun.write(join(folder, "SHA256SUMS"), "");
  expect(await refused()).toContain("this release has no cell-");
});

test.skipIf(!canMount)("install.sh names a folder that it cannot write, and does not blame the archive", async () => {
  await using machine = new Machine();
  const prefix = join(machine.folder, "prefix");
  mkdirSync(prefix);
  mkdirSync(join(prefix, "bin"), { mode: 0o555 });
  const args = [join(await release(machine), "install.sh"), "--prefix", prefix];
  // Root loses its rights in a namespace without users.
  const { exit, stderr } = await machine.cell(args, { command: ["unshare", "-U", "sh"] });
  expect(stderr).toEndWith(`install.sh: cannot write to ${prefix}/bin. Use sudo, or another --prefix\n`);
  expect(exit).toBe(1);
});

test("install.sh makes a whole path of a relative prefix, and of a ~ that the shell has left", async () => {
  await using machine = new Machine();
  const script = join(await release(machine), "install.sh");
  const home = join(machine.folder, "user");
  for (const [given, meant] of [["here", join(machine.folder, "here")], ["~/.local", join(home, ".local")]]) {
    const { stdout } = await machine.cell([script, `--prefix=${given}`], { command: ["sh"], env: { HOME: home } });
    expect(stdout).toContain(`export PATH="${meant}/bin:$PATH"`);
  }
});

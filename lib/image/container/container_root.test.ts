import { expect, test } from "bun:test";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder, lacksTools } from "../../base/testing/mod.ts";
import { canMount } from "../../host/sys/mod.ts";
import type { RootOptions } from "./container_root.ts";

let folder: string;
eachInFolder((path) => folder = path);

const at = (name: string): string => join(folder, name);
const cannotMount = !canMount() || lacksTools("unshare");

/** Mounts a root in a namespace of its own, and returns a line for each of its `files`. */
function readInRoot(options: Partial<RootOptions>, ...files: string[]): string {
  for (const name of ["data", "scratch"]) mkdirSync(at(name), { recursive: true });
  const all = {
    imageRoot: at("image"),
    scratchFolder: at("scratch"),
    dataFolder: at("data"),
    filesFolder: at("files"),
    mounts: {},
    user: "",
    workdir: "/",
    settingsFiles: { hosts: "names", "resolv.conf": "server" },
    ...options,
  };
  const script = `import { mountRoot } from "./container_root.ts";
  const root = await mountRoot(${JSON.stringify(all)});
  // Unlike a worker's sandbox, this namespace has the machine's /dev/shm.
  require("node:fs").rmdirSync(root.sharedMemory);
  for (const path of ${JSON.stringify(files)}) console.log(await Bun.file(root.path + path).text());`;
  const { stdout, stderr } = Bun.spawnSync(["unshare", "-rm", process.execPath, "-e", script], {
    cwd: import.meta.dir,
  });
  return `${stdout}${stderr}`;
}

test.skipIf(cannotMount)("a volume or a mount at /etc does not hide the network's files", () => {
  for (const name of ["image/etc", "files"]) mkdirSync(at(name), { recursive: true });
  for (const name of ["image/etc/hosts", "files/own"]) writeFileSync(at(name), "own");
  symlinkSync("../run/absent", at("image/etc/resolv.conf"));
  const read = (options: Partial<RootOptions>): string => readInRoot(options, "/etc/hosts", "/etc/resolv.conf");
  expect(read({ volumes: ["/etc"] })).toBe("names\nserver\n");
  expect(read({ volumes: [], mounts: { "/etc": "." } })).toBe("names\nserver\n");
  expect(read({ volumes: ["/etc"], mounts: { "/etc/hosts": "own" } })).toBe("own\nserver\n");
});

test.skipIf(cannotMount)("an empty volume gets the files of the first image that has any", async () => {
  for (const path of ["image/a/own", "side/a/own", "side/b/page", "last/b/page", "files/conf"]) {
    await Bun.write(at(path), path);
  }
  mkdirSync(at("image/b"));
  const options = { volumes: ["/a", "/b"], mounts: { "/b/conf": "conf" }, sidecarRoots: [at("side"), at("last")] };
  expect(readInRoot(options, "/a/own", "/b/page")).toBe("image/a/own\nside/b/page\n");
});

test.skipIf(cannotMount).each([
  { link: "/config", used: "/config" },
  { link: "/config", used: "/data" },
  { link: "/data/same", used: "/data/same" },
  { link: "/data/same", used: "/data" },
])("of two volumes that a link joins, the one with files is mounted: %j", async ({ link, used }) => {
  await Bun.write(at("image/data/rows"), "sample");
  symlinkSync("/data", at(`image${link}`));
  expect(readInRoot({ volumes: [used] }, "/data/rows")).toBe("sample\n");
  writeFileSync(at(`data/volumes${used}/rows`), "own");
  expect(readInRoot({ volumes: [link, "/data"].sort() }, "/data/rows")).toBe("own\n");
});

import { expect, test } from "bun:test";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder, lacksTools } from "../../base/testing/mod.ts";
import { canMount } from "../../host/sys/mod.ts";

let folder: string;
eachInFolder((path) => folder = path);

test.skipIf(!canMount() || lacksTools("unshare"))(
  "a volume or a mount at /etc does not hide the network's files",
  () => {
    const at = (name: string): string => join(folder, name);
    for (const name of ["image/etc", "files", "data", "scratch"]) mkdirSync(at(name), { recursive: true });
    for (const name of ["image/etc/hosts", "files/own"]) writeFileSync(at(name), "own");
    symlinkSync("../run/absent", at("image/etc/resolv.conf"));
    const roots = [{}, { volumes: [], mounts: { "/etc": "." } }, { mounts: { "/etc/hosts": "own" } }].map((
      targets,
    ) => ({
      imageRoot: at("image"),
      scratchFolder: at("scratch"),
      dataFolder: at("data"),
      filesFolder: at("files"),
      volumes: ["/etc"],
      mounts: {},
      user: "",
      workdir: "/",
      settingsFiles: { hosts: "names", "resolv.conf": "server" },
      ...targets,
    }));
    const script = `import { mountRoot } from "./container_root.ts";
    for (const options of ${JSON.stringify(roots)}) {
      using root = await mountRoot(options);
      for (const name in options.settingsFiles) console.log(await Bun.file(root.path + "/etc/" + name).text());
    }`;
    const { stdout, stderr } = Bun.spawnSync(["unshare", "-rm", process.execPath, "-e", script], {
      cwd: import.meta.dir,
    });
    expect(`${stdout}${stderr}`).toBe("names\nserver\nnames\nserver\nown\nserver\n");
  },
);

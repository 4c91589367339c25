import { expect, test } from "bun:test";
import { mkdtempSync, rmdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { lacksTools } from "../../../base/testing/mod.ts";
import { canMount } from "./read_only_devices.ts";

const PROGRAM = `
import { mountPrivately } from ${JSON.stringify(join(import.meta.dir, "private_mounts.ts"))};
mountPrivately([{ source: "source", target: "target" }]);
Bun.spawnSync(["sh", "-c", "touch target/b; echo inside */*; mount --bind source later"], { stdout: "inherit" });`;
const SCRIPT = `mount -t tmpfs none "$0" && mount --make-shared "$0" && cd "$0" && mkdir source target later &&
touch source/a && "$1" -e "$2" && echo outside */*`;

test.skipIf(!canMount() || lacksTools("unshare"))(
  "on a shared mount, only the program's own mounts reach the machine",
  () => {
    using stack = new DisposableStack();
    const folder = stack.adopt(mkdtempSync(join(tmpdir(), "cell mounts ")), rmdirSync);
    const { stdout, stderr } = Bun.spawnSync([
      "unshare",
      "--mount",
      "sh",
      "-c",
      SCRIPT,
      folder,
      process.execPath,
      PROGRAM,
    ]);
    expect(`${stdout}${stderr}`).toBe("inside source/a target/a\noutside later/a source/a\n");
  },
);

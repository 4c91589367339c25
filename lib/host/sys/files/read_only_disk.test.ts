import { $ } from "bun";
import { expect, test } from "bun:test";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { lacksTools } from "../../../base/testing/mod.ts";
import { isReadOnly } from "./read_only_disk.ts";

const canMount = process.geteuid?.() === 0 && existsSync("/dev/loop-control") && !lacksTools("mkfs.ext4");

test.skipIf(!canMount)("an ext4 is read-only after an error (needs root and a loop device)", async () => {
  const folder = mkdtempSync(join(tmpdir(), "cell-card-"));
  const image = join(folder, "image");
  const card = join(folder, "a card");
  try {
    mkdirSync(card);
    await $`truncate -s 8M ${image} && mkfs.ext4 -q ${image} && mount -o loop,errors=remount-ro ${image} ${card}`
      .quiet();
    expect(isReadOnly(card)).toBe(false);
    const device = basename((await $`findmnt -no SOURCE ${card}`.text()).trim());
    writeFileSync(`/sys/fs/ext4/${device}/trigger_fs_error`, "test");
    expect([isReadOnly(card), isReadOnly(folder)]).toEqual([true, false]);
  } finally {
    await $`umount ${card}`.quiet().nothrow();
    rmSync(folder, { recursive: true });
  }
});

import { expect, test } from "bun:test";
import { noexecMountOf } from "./noexec_mount.ts";

const MOUNTS = `/dev/sdb /my\\040home ext4 rw,noexec 0 0
/dev/sda / ext4 rw 0 0
/dev/sdc /my\\040home/bin ext4 rw 0 0
`;

test("the deepest mount of a file says whether it may be executed", () => {
  expect(noexecMountOf("/my home/.cell/server", MOUNTS)).toBe("/my home");
  expect(noexecMountOf("/my home/bin/server", MOUNTS)).toBeUndefined();
  expect(noexecMountOf("/my homes/server", MOUNTS)).toBeUndefined();
});

import { expect, test } from "bun:test";
import { noWatchesLeft } from "./no_watches_left.ts";

test("an error that means a limit of the system names it; others do not", () => {
  const isLinux = process.platform === "linux";
  expect(noWatchesLeft("ENOSPC")).toContain(isLinux ? "sudo sysctl fs.inotify.max_user_watches=" : "no more folders");
  expect(noWatchesLeft("EMFILE")).toContain(isLinux ? "sudo sysctl fs.inotify.max_user_instances=" : "no more folders");
  expect(noWatchesLeft("ENOENT")).toBeUndefined();
  expect(noWatchesLeft(undefined)).toBeUndefined();
});

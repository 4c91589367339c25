import { expect, test } from "bun:test";
import { watchLimitMessage } from "./watch_limit_message.ts";

test("an error that means a limit of the system names it; others do not", () => {
  const isLinux = process.platform === "linux";
  expect(watchLimitMessage("ENOSPC")).toContain(
    isLinux ? "sudo sysctl fs.inotify.max_user_watches=" : "no more folders",
  );
  expect(watchLimitMessage("EMFILE")).toContain(
    isLinux ? "sudo sysctl fs.inotify.max_user_instances=" : "no more folders",
  );
  expect(watchLimitMessage("ENOENT")).toBeUndefined();
  expect(watchLimitMessage(undefined)).toBeUndefined();
});

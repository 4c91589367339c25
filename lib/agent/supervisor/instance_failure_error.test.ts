import { expect, test } from "bun:test";
import { appendSystemLine } from "../../host/logs/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { failureError } from "./instance_failure_error.ts";

test("a failure shows the log only if a process was started", async () => {
  await using _place = new TestHome();
  appendSystemLine("hello@1", "an old line");
  const messageOf = (reason: string) => failureError("ABORTED", "hello", reason, []).message;
  expect(messageOf("hello@1 exited with code 1")).toContain("an old line");
  expect(messageOf("hello@1 could not be started: /srv does not exist")).not.toContain("an old line");
});

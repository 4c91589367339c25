import { expect, test } from "bun:test";
import { type CellError, hasReason } from "../../base/mod.ts";
import { appendSystemLine } from "../../host/logs/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { failureError } from "./instance_failure_error.ts";
import { type Ending } from "../core/mod.ts";

function errorOf(reason: string, ending: Ending): CellError {
  return failureError("ABORTED", "hello", { reason, instance: { number: 1, ending } }, []);
}

test("the ending decides whether the machine is blamed, whatever the service has logged", async () => {
  await using _place = new TestHome();
  appendSystemLine("hello@1", "error: the mailer could not be started: since memory was short");
  const endings = ["exit-code", "not-spawned", "out-of-memory", "one-too-many"] as const;
  expect(endings.map((ending) => hasReason(errorOf("ended", ending), "machine"))).toEqual([false, true, true, true]);
});

test("a failure shows the log only if a process was started", async () => {
  await using _place = new TestHome();
  appendSystemLine("hello@1", "an old line");
  const messageOf = (reason: string, ending: Ending): string => errorOf(reason, ending).message;
  expect(messageOf("hello@1 exited with code 1", "exit-code")).toContain("an old line");
  expect(messageOf("hello@1 could not be started: /srv does not exist", "not-spawned")).not.toContain("an old line");
});

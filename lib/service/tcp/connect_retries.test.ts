import { expect, test } from "bun:test";
import { CellError, SECOND } from "../../base/mod.ts";
import { ConnectRetries, MISSING_MS_MAX, RETRY_MS_MAX, SENT_ATTEMPTS_MAX } from "./connect_retries.ts";

test.each(
  [
    ["UNAVAILABLE", false, RETRY_MS_MAX],
    ["NOT_FOUND", false, MISSING_MS_MAX],
    ["UNAVAILABLE", true, (SENT_ATTEMPTS_MAX - 1) * SECOND],
    ["PERMISSION_DENIED", true, 0],
    ["FAILED_PRECONDITION", false, 0],
  ] as const,
)("%s every second (sent: %p) is given up after %d ms", (code, wasSent, expectedMs) => {
  const retries = new ConnectRetries();
  let elapsedMs = 0;
  while (retries.allowsAnother(new CellError(code, "no"), wasSent, elapsedMs)) elapsedMs += SECOND;
  expect(elapsedMs).toBe(expectedMs);
});

test("the wait for a drain is not taken from the time in which a service may be missing", () => {
  expect(new ConnectRetries().allowsAnother(new CellError("NOT_FOUND", "no"), false, 2 * MISSING_MS_MAX)).toBe(true);
});

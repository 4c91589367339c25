import { expect, jest, test } from "bun:test";
import { MINUTE } from "../../base/mod.ts";
import { tryWorker } from "./try_worker.ts";

test("a worker that hangs below its launcher fails the trial after a minute", async () => {
  using cleanup = new DisposableStack();
  jest.useFakeTimers();
  cleanup.defer(() => void jest.useRealTimers());
  const started = Promise.withResolvers<void>();
  process.once("SIGUSR2", () => started.resolve());
  const command = ["/bin/sh", "-c", `sleep 1000 & kill -USR2 ${process.pid}; wait`];
  const trial = tryWorker({ command, env: { PATH: process.env["PATH"]! }, files: [] }, {});
  await started.promise;
  jest.advanceTimersByTime(1 * MINUTE);
  expect(await trial).toBe("the start fails (ended by SIGKILL)");
});

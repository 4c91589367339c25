import { expect, spyOn, test } from "bun:test";
import { closeSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { holdsWithin, MINUTE } from "../../base/mod.ts";
import { skipsWithout } from "../../base/testing/mod.ts";
import { canInterceptWrites } from "../../host/sys/file_calls/mod.ts";
import { Interceptor } from "./interceptor.ts";
import { LAUNCHER } from "./testing/mod.ts";

const isSkipped = process.platform !== "linux" ||
  (!canInterceptWrites() && skipsWithout("a kernel that can intercept writes"));

test.skipIf(isSkipped).each([["fails", 1], ["is terminated", 1], ["outlives its program", 0]] as const)(
  "if the listener %s, the process is ended %d times",
  async (fate, expectedExits) => {
    using cleanup = new DisposableStack();
    const folder = cleanup.adopt(
      mkdtempSync(join(tmpdir(), "cell-test-")),
      (path) => rmSync(path, { recursive: true }),
    );
    const { postMessage } = Worker.prototype;
    const closed = Promise.withResolvers<unknown>();
    using _spy = spyOn(Worker.prototype, "postMessage").mockImplementation(function (this: Worker, job: object) {
      this.addEventListener("close", closed.resolve);
      if (fate === "is terminated") this.terminate();
      else postMessage.call(this, fate === "fails" ? null : job);
    });
    const lines: string[] = [];
    let exits = 0;
    const ports = { folder, launcher: LAUNCHER, durable: async () => {}, exit: () => void exits++ };
    const { command, env, files } = new Interceptor({ ...ports, log: (line) => void lines.push(line) })
      .wrap({ command: ["/bin/sleep", expectedExits === 0 ? "0" : "999"], env: {}, files: [], folder });
    await using _program = Bun.spawn([...command], { env, stdio: ["ignore", "ignore", "inherit", ...files] });
    for (const fd of files) closeSync(fd);
    await closed.promise;
    await new Promise(setImmediate);
    await holdsWithin(MINUTE, () => exits >= expectedExits);
    expect([exits, lines.length]).toEqual([expectedExits, expectedExits]);
  },
);

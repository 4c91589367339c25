import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { KIB } from "../../base/mod.ts";
import { listenLocal } from "./local_transport.ts";

const SENDER = join(import.meta.dir, "../testing/exiting_sender.ts");
/** No power of two, so the last batch is not full. */
const FRAMES = 100;

test.each(["process.exit", "an uncaught error", "an exit after an uncaught error", "a listener of exit"])(
  "a whole burst arrives when its process ends with %s",
  async (ending) => {
    const folder = mkdtempSync(join(tmpdir(), "cell-test-"));
    const closed = Promise.withResolvers<unknown>();
    let frames = 0;
    const listener = await listenLocal(join(folder, "a.sock"), {
      secret: () => new Uint8Array(32),
      onLink: (link) =>
        link.start({
          onFrame: () => void frames++,
          onOversized: closed.reject,
          onViolation: closed.reject,
          onWritable: () => {},
          onClose: closed.resolve,
        }, KIB),
    });
    try {
      const sender = Bun.spawn([process.execPath, SENDER, listener.path, String(FRAMES), ending], { stderr: "ignore" });
      await Promise.all([sender.exited, closed.promise]);
      expect(frames).toBe(FRAMES);
    } finally {
      await listener.close();
      rmSync(folder, { recursive: true });
    }
  },
);

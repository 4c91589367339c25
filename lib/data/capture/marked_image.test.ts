import { afterEach, beforeEach, describe, expect, spyOn, test } from "bun:test";
import { fstatSync, ftruncateSync, readdirSync, readlinkSync, renameSync, writeSync } from "node:fs";
import { holdsWithin, MINUTE, orElse, SECOND } from "../../base/mod.ts";
import { type FileCall, incarnationOf, UNKNOWN_WRITE } from "../../host/sys/file_calls/mod.ts";
import { PLAIN_BLOCK_BYTES as BLOCK } from "../changes/mod.ts";
import { RECORDS } from "../intercept/mod.ts";
import { inLongRun } from "../../base/testing/mod.ts";
import { WriteLogWriter } from "../intercept/write_log.ts";
import { MarkedImage } from "./marked_image.ts";
import { CapturedFolder, type TestCopy } from "./testing/captured_folder.ts";
import { WriteLogs } from "./write_logs.ts";

describe.skipIf(process.platform !== "linux")("a file with a write log", () => {
  let folder: CapturedFolder;
  let copy: TestCopy;
  let log: WriteLogWriter;
  let fd: number;

  beforeEach(async () => {
    folder = new CapturedFolder();
    log = new WriteLogWriter(folder.path);
    folder.write("table", new Uint8Array(4 * BLOCK));
    fd = folder.open("table", "r+");
    copy = folder.newCopy();
    await copy.pull();
  });
  afterEach(() => (log[Symbol.dispose](), folder[Symbol.dispose]()));

  function callOf(start: number, end: number): FileCall {
    const found = fstatSync(fd);
    return { inode: found.ino, incarnation: incarnationOf(found), size: found.size, start, end };
  }

  function begin(thread: number, start: number, usesPosition = false): void {
    log.begin(thread, { ...callOf(start, start + 1), usesPosition });
  }

  async function expectCopied(offset: number): Promise<void> {
    writeSync(fd, "x", offset);
    await copy.pull();
    expect([copy.text("table")[offset], copy.lacking, log.isHeld]).toEqual(["x", [], false]);
  }

  test("only the block of a call is read, also if the write comes after a batch", async () => {
    using read = spyOn(MarkedImage.prototype, "readBlock");
    begin(1, BLOCK);
    await copy.pull();
    await expectCopied(BLOCK);
    expect(new Set(read.mock.calls.flat())).toEqual(new Set([1]));
  });

  test("the space that a call reserves is neither read nor sent", async () => {
    using read = spyOn(MarkedImage.prototype, "readBlock");
    log.begin(1, { ...callOf(4 * BLOCK, 400 * BLOCK), usesPosition: false });
    ftruncateSync(fd, 400 * BLOCK);
    expect(await copy.pull()).toBeLessThan(BLOCK);
    expect(read.mock.calls.length).toBeLessThan(20);
    await expectCopied(200 * BLOCK);
    await folder.expectEqual(copy);
  });

  test("a write without a call is copied, also beside a call whose write has been seen", async () => {
    begin(1, 0);
    await expectCopied(0);
    await expectCopied(2 * BLOCK);
  });

  test("a write without a call is copied, also right before or after a call's write", async () => {
    for (const [first, second] of [[0, 2 * BLOCK], [3 * BLOCK, 0]] as const) {
      begin(1, 0);
      writeSync(fd, "x", first);
      log.end(1);
      await expectCopied(second);
      expect(copy.text("table")[first]).toBe("x");
    }
  });

  test("a write of a process that hides its descriptors is copied", async () => {
    log.begin(1, UNKNOWN_WRITE);
    begin(2, 0);
    await copy.pull();
    await expectCopied(2 * BLOCK);
  });

  test("a write is copied after another thread has advanced its position", async () => {
    for (const thread of [1, 2]) begin(thread, 0, true);
    log.end(2);
    await copy.pull();
    await expectCopied(2 * BLOCK);
  });

  test("an append is copied if the file was emptied just after its size was taken", async () => {
    const { read } = WriteLogs.prototype;
    const { refresh } = MarkedImage.prototype;
    using reads = spyOn(WriteLogs.prototype, "read");
    using refreshes = spyOn(MarkedImage.prototype, "refresh");
    refreshes.mockImplementationOnce(function* (this: MarkedImage) {
      reads.mockImplementationOnce(function (this: WriteLogs) {
        ftruncateSync(fd);
        log.begin(2, callOf(0, 0));
        read.call(this);
      });
      yield* refresh.call(this);
      writeSync(fd, "x".repeat(4 * BLOCK), 0);
    });
    begin(1, 0);
    await copy.pull();
    expect(copy.text("table")[2 * BLOCK]).toBe("x");
  });

  test("the last batch lacks no file that the program has mapped and renamed before its end", async () => {
    log.map(1, callOf(0, Infinity));
    await copy.pull();
    expect(copy.lacking).toEqual(["table"]);
    renameSync(folder.at("table"), folder.at("saved"));
    await folder.capture.onProgramEnd();
    await copy.pull();
    expect([copy.lacking, folder.capture.unprotected]).toEqual([[], []]);
  });

  test("the capture keeps no descriptor for the processes of the program", async () => {
    const targets = (): string[] =>
      readdirSync("/proc/self/fd").map((fd) => orElse(() => readlinkSync(`/proc/self/fd/${fd}`), ""));
    await using child = Bun.spawn(["cat"], { stdin: "pipe" });
    // After an unknown write, the capture looks at the mappings of all processes.
    log.begin(1, UNKNOWN_WRITE);
    log.end(1);
    await expectCopied(0);
    await expectCopied(1);
    expect(await holdsWithin(20 * SECOND, () => !targets().includes(`/proc/${child.pid}/statm`))).toBeTrue();
  });

  inLongRun("a running call outlasts the ring", async () => {
    begin(1, 2 * BLOCK);
    for (let count = 0; count < RECORDS; count++) (begin(2, 0), log.end(2));
    begin(2, 0);
    await copy.pull();
    await expectCopied(2 * BLOCK);
  });

  inLongRun("the background check finds an outside write that has passed for that of a failed call", async () => {
    begin(1, 0);
    writeSync(fd, "x", 2 * BLOCK);
    await copy.pull();
    expect(await holdsWithin(MINUTE, () => folder.capture.missedFiles.includes("table"))).toBeTrue();
    await copy.pull();
    expect(copy.text("table")[2 * BLOCK]).toBe("x");
  });
});

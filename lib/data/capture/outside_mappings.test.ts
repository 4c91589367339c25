import { afterEach, beforeEach, describe, expect, spyOn, test } from "bun:test";
import { randomFillSync } from "node:crypto";
import { fstatSync, truncateSync, writeSync } from "node:fs";
import { incarnationOf } from "../../host/sys/file_calls/mod.ts";
import { PLAIN_BLOCK_BYTES as BLOCK } from "../changes/mod.ts";
import { WriteLogWriter } from "../intercept/mod.ts";
import { BackgroundCheck } from "./background_check.ts";
import { FileImage } from "./file_image.ts";
import { REREAD_BYTES_MAX } from "./outside_mappings.ts";
import { CapturedFolder, type TestCopy } from "./testing/captured_folder.ts";

/** Writes each input to the start of a mapped file, and then echoes it. */
const MAPPER = `globalThis.bytes = Bun.mmap("table");
for await (const input of Bun.stdin.stream()) bytes.set(input), process.stdout.write(input);`;

describe.skipIf(process.platform !== "linux").each([false, true])("the last batch, open_files = %p", (hasLog) => {
  let stack: DisposableStack;
  let folder: CapturedFolder;
  let copy: TestCopy;
  let log: WriteLogWriter | undefined;

  beforeEach(async () => {
    stack = new DisposableStack();
    stack.use(spyOn(BackgroundCheck.prototype, "advance")).mockImplementation(function* () {});
    folder = stack.use(new CapturedFolder());
    folder.pids = [];
    log = hasLog ? stack.use(new WriteLogWriter(folder.path)) : undefined;
    folder.write("table", new Uint8Array(4 * BLOCK));
    copy = folder.newCopy();
    await copy.pull();
  });
  afterEach(() => stack.dispose());

  function writeAsProgram(): void {
    const fd = folder.open("table", "r+");
    const found = fstatSync(fd);
    const range = { start: BLOCK, end: BLOCK + 1 };
    log?.begin(1, { inode: found.ino, incarnation: incarnationOf(found), size: found.size, ...range });
    writeSync(fd, "p", BLOCK);
    log?.end(1);
    folder.closeFiles();
  }

  for (const state of ["open", "closed"]) {
    test.each(["alone", "beside the program's"])(`has outside writes, %s, whose mapping is ${state}`, async (kind) => {
      await using mapper = Bun.spawn([process.execPath, "-e", MAPPER], { cwd: folder.path, stdin: "pipe" });
      const echoes = mapper.stdout.getReader();
      const write = (text: string): Promise<unknown> => (mapper.stdin.write(text), echoes.read());
      await write("1");
      if (kind !== "alone") writeAsProgram();
      await copy.pull();
      await write("2");
      if (state === "closed") await Promise.all([mapper.stdin.end(), mapper.exited]);
      await copy.pull();
      await folder.capture.onProgramEnd();
      await copy.pull();
      expect([copy.text("table")[0], copy.lacking]).toEqual(["2", []]);
    });
  }

  test("ends although a mapped file changes after each read", async () => {
    const [bytes, { setHash }, copies] = [Bun.mmap(folder.at("table")), FileImage.prototype, [copy, folder.newCopy()]];
    stack.use(spyOn(FileImage.prototype, "setHash")).mockImplementation(function (this: FileImage, index, hash) {
      randomFillSync(bytes.subarray(index * BLOCK + 1, (index + 1) * BLOCK));
      setHash.call(this, index, hash);
    });
    bytes.set(Buffer.from("x"));
    await folder.capture.onProgramEnd();
    await Promise.all(copies.map((each) => each.pull()));
    expect(copies.map((each) => each.text("table")[0])).toEqual(["x", "x"]);
  });

  test("reads neither an untouched file, nor a large one that the program has closed", async () => {
    folder.write("untouched");
    truncateSync(folder.at("table"), REREAD_BYTES_MAX + 1);
    await copy.pull();
    writeAsProgram();
    await copy.pull();
    using setHash = spyOn(FileImage.prototype, "setHash");
    await folder.capture.onProgramEnd();
    await copy.pull();
    expect(setHash).not.toHaveBeenCalled();
  });
});

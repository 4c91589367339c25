import { afterEach, beforeEach, describe, expect, spyOn, test } from "bun:test";
import { fstatSync, truncateSync, writeSync } from "node:fs";
import { MIB } from "../../base/mod.ts";
import { incarnationOf } from "../../host/sys/file_calls/mod.ts";
import { PLAIN_BLOCK_BYTES as BLOCK } from "../changes/mod.ts";
import { WriteLogWriter } from "../intercept/write_log.ts";
import { BackgroundCheck } from "./background_check.ts";
import { FileImage } from "./file_image.ts";
import { REREAD_BYTES_MAX } from "./outside_mappings.ts";
import { changeAfterEachRead } from "./testing/busy_mapping.ts";
import { CapturedFolder, type TestCopy } from "./testing/captured_folder.ts";

/** Writes each input to the start of a mapped file, and then echoes it. */
const MAPPER = `globalThis.bytes = Bun.mmap("table");
for await (const input of Bun.stdin.stream()) bytes.set(input), process.stdout.write(input);`;
/** A file of this size is copied in several steps. */
const LARGE_BYTES = 2 * MIB;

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
    const bytes = Bun.mmap(folder.at("table"));
    const copies = [copy, folder.newCopy()];
    stack.use(changeAfterEachRead(bytes));
    bytes.set(Buffer.from("x"));
    await folder.capture.onProgramEnd();
    await Promise.all(copies.map((each) => each.pull()));
    expect(copies.map((each) => each.text("table")[0])).toEqual(["x", "x"]);
  });

  /** Has a process outside the service fill the file, and ends the program. Returns that process's descriptor. */
  async function endBesideWriter(): Promise<number> {
    const fd = folder.open("table", "r+");
    writeSync(fd, "a".repeat(LARGE_BYTES));
    await folder.capture.onProgramEnd();
    return fd;
  }

  /** Pulls a batch, and runs `action` after its first group. */
  function pullAround(action: () => unknown): Promise<number> {
    let groups = 0;
    return copy.pull(() => groups++ === 0 && action());
  }

  test("has no hole if another reader finds an outside append", async () => {
    const fd = await endBesideWriter();
    await pullAround(() => (writeSync(fd, "a".repeat(2 * BLOCK)), folder.newCopy().pull()));
    expect([new Set(copy.text("table")), copy.lacking]).toEqual([new Set("a"), []]);
  });

  test.each(["alone", "after a busy mapping"])("has all of an outside overwrite, %s", async (kind) => {
    const fd = await endBesideWriter();
    if (kind !== "alone") {
      using _ = changeAfterEachRead(Bun.mmap(folder.at("table")));
      await folder.newCopy().pull();
    }
    await pullAround(() => writeSync(fd, "b".repeat(LARGE_BYTES), 0));
    expect([new Set(copy.text("table")), copy.lacking]).toEqual([new Set("b"), []]);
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

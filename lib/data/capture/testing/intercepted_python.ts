import { closeSync } from "node:fs";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { KeyedMutex } from "../../../base/mod.ts";
import { scanFolder } from "../../changes/mod.ts";
import { Interceptor, SynchronousWrites } from "../../intercept/mod.ts";
import { LAUNCHER } from "../../intercept/testing/mod.ts";
import { CapturedFolder, type TestCopy } from "./captured_folder.ts";

const INTERPRETER = `
import ctypes, json, mmap, signal, sys, threading
from os import *
libc = ctypes.CDLL(None, use_errno=True)
libc.mmap.restype = ctypes.c_void_p
# A Python that was built against an old C library lacks these.
RWF_DSYNC, RWF_SYNC = 2, 4
def pwritev2(fd, data, offset, flags):
    vector = (ctypes.c_void_p * 2)(ctypes.cast(ctypes.c_char_p(data), ctypes.c_void_p), len(data))
    assert libc.pwritev2(fd, vector, 1, ctypes.c_long(offset), flags) >= 0
def copy_file_range(source, target, count, *offsets):
    start, end = [ctypes.byref(ctypes.c_long(offset)) for offset in offsets] or [None, None]
    assert libc.copy_file_range(source, start, target, end, ctypes.c_size_t(count), 0) >= 0
def create(name, size=1000000):
    fd = open(name, O_RDWR | O_CREAT)
    pwrite(fd, urandom(size), 0)
    return fd
for line in sys.stdin:
    exec(json.loads(line))
    print(flush=True)
`;

/** An intercepted Python process in a captured folder. Its syncs bring one copy up to date. */
export class InterceptedPython implements AsyncDisposable {
  readonly copy: TestCopy;
  readonly synchronousWrites: SynchronousWrites = new SynchronousWrites();
  /** The number of syncs of the copy that are to fail. */
  failures = 0;
  /** Whether its syncs leave the copy alone. */
  isSoleCopy = false;
  /** The size of the writes in the last batch. */
  sentBytes = 0;
  readonly #process: Bun.Subprocess<"pipe", "pipe", "inherit">;
  readonly #lines: AsyncIterator<string>;
  readonly #mutex = new KeyedMutex();

  constructor(readonly folder: CapturedFolder = new CapturedFolder()) {
    this.copy = this.folder.newCopy();
    const { command, env, files } = new Interceptor({
      folder: folder.path,
      launcher: LAUNCHER,
      durable: () => this.isSoleCopy ? Promise.resolve() : this.pull(),
      synchronousWrites: this.synchronousWrites,
      log() {},
      exit: () => this.#process.kill("SIGKILL"),
    })
      .wrap({ command: [Bun.which("python3")!, "-c", INTERPRETER], env: {}, files: [], folder: folder.path });
    this.#process = Bun.spawn([...command], { env, stdio: ["pipe", "pipe", "inherit", ...files] });
    for (const fd of files) closeSync(fd);
    this.#lines = createInterface(Readable.from(this.#process.stdout))[Symbol.asyncIterator]();
  }

  /** Runs statements. Throws if they fail. */
  async run(code: string): Promise<void> {
    await this.#process.stdin.write(`${JSON.stringify(code)}\n`);
    if ((await this.#lines.next()).done) throw new Error(`Python has failed at ${code}`);
  }

  async pull(): Promise<void> {
    if (this.failures > 0) throw new Error(`${this.failures--} syncs are to fail`);
    this.sentBytes = await this.#mutex.run("", () => this.copy.pull());
  }

  /** Whether the copy's files and its table equal the folder. */
  async isCopied(): Promise<boolean> {
    const { checksum } = await scanFolder(this.folder.path);
    return checksum === (await scanFolder(this.copy.path)).checksum && checksum === this.copy.reader.table.checksum;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#process.kill("SIGKILL");
    await this.#process.exited;
    this.folder[Symbol.dispose]();
  }
}

import { $ } from "bun";
import { mkdtempSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH, which is how xfstests cuts the power. */
const SHUT_DOWN = "import fcntl,os,struct,sys; fcntl.ioctl(os.open(sys.argv[1], 0), 0x8004587D, struct.pack('I', 2))";
/** The image is sparse. */
const SIZE = "3G";

/** An ext4 file system in a file, which can lose its power and fill up. Needs root. */
export class LoopDisk implements AsyncDisposable {
  readonly #folder = mkdtempSync(join(tmpdir(), "cell-test-"));
  readonly #image = join(this.#folder, "disk");

  constructor(private readonly path: string) {}

  /** Puts the files of the folder on a new disk, and mounts it in their place. */
  async format(): Promise<void> {
    const before = join(this.#folder, "files");
    await $`cp -a ${this.path} ${before}`;
    await $`mkfs.ext4 -q -m 0 -E lazy_itable_init,lazy_journal_init ${this.#image} ${SIZE}`.quiet();
    await this.#mount();
    await $`rmdir ${this.path}/lost+found && cp -aT ${before} ${this.path} && sync -f ${this.path}`;
  }

  /** From now on nothing reaches the disk: neither dirty pages nor the open transaction of its journal. */
  async cutPower(): Promise<void> {
    await $`python3 -c ${SHUT_DOWN} ${this.path}`;
  }

  /** Mounts what had reached the disk. It takes a copy, because another mount namespace may keep the old device. */
  async restorePower(): Promise<void> {
    await $`cp --sparse=always ${this.#image} ${this.#image}.next && umount --lazy ${this.path}`;
    renameSync(`${this.#image}.next`, this.#image);
    await this.#mount();
  }

  /** Takes all blocks that are free now. */
  async fill(): Promise<void> {
    await $`fallocate --length ${SIZE} ${this.path}/filler`.quiet().nothrow();
  }

  /** Undoes `fill`. */
  free(): void {
    rmSync(join(this.path, "filler"));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await $`umount --lazy ${this.path}`.quiet().nothrow();
    rmSync(this.#folder, { recursive: true });
  }

  /** The options keep ext4 from saving a program that forgets to sync. */
  async #mount(): Promise<void> {
    await $`mount -o loop,noinit_itable,noauto_da_alloc,commit=600 ${this.#image} ${this.path}`;
  }
}

import { expect, spyOn, test } from "bun:test";
import { SINGLE_SYNCS_MAX, syncPaths } from "./sync_paths.ts";

test.if(process.platform === "linux").each([["succeeds", 0, false], ["fails", 1, true], ["lasts", null, true]])(
  "whether each of many paths is synced if the sync of the file system %s",
  async (_, exitCode, isEachSynced) => {
    using _spawn = spyOn(Bun, "spawn").mockReturnValue({ exitCode, kill() {} } as ReturnType<typeof Bun.spawn>);
    const paths = new Set(Array.from({ length: SINGLE_SYNCS_MAX + 1 }, (_, index) => `${index}`));
    await syncPaths("/dev/shm", paths, (path) => Promise.resolve(void paths.delete(path)));
    expect(paths.size === 0).toBe(isEachSynced);
  },
);

import { expect, test } from "bun:test";
import { GIB, MIB } from "../../base/mod.ts";
import { lacksRoom } from "./prune_packages.ts";

test.each([[700 * MIB, 0, true], [1 * GIB, 0, false], [2 * GIB, 1.5 * GIB, true], [3 * GIB, 2 * GIB, false]])(
  "with %d bytes free and %d bytes arriving, room is short: %p",
  (free, bytes, isShort) => {
    expect(lacksRoom({ bavail: free, bsize: 1, files: 1e6, ffree: 2e5 }, { bytes, files: 0 })).toBe(isShort);
  },
);

import { namesIn, removeTree } from "../changes/mod.ts";
import { type Frame, type Replayed, replayFrames } from "./frames.ts";

/**
 * Replays frames, but writes only one file into the empty `folder`, under its own path. The other files are only checked.
 * If the file got its contents under another name, the frames are read again with that name. Throws like `replayFrames`.
 */
export async function replayOneFile(
  frames: () => AsyncIterable<Frame>,
  path: string,
  folder: string,
  signal?: AbortSignal,
): Promise<Replayed> {
  for (const paths = new Set([path]);;) {
    const { size } = paths;
    const state = await replayFrames(frames(), folder, signal, (change) => {
      if ("from" in change && paths.has(change.path)) paths.add(change.from);
      // A removal may be that of a folder above the file.
      return paths.has(change.path) || ("from" in change && paths.has(change.from)) ||
        (change.kind === "remove" && paths.values().some((one) => one.startsWith(`${change.path}/`)));
    });
    if (paths.size === size) return state;
    for (const name of namesIn(folder)) await removeTree(`${folder}/${name}`);
  }
}

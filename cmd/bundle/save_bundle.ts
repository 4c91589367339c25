import { existsSync, renameSync, statSync } from "node:fs";
import { open } from "node:fs/promises";
import { dirname } from "node:path";
import { CellError, UsageError } from "../../lib/base/mod.ts";
import { removedAtEnd } from "../../lib/host/sys/mod.ts";
import { BUNDLE_MAGIC, type BundlePiece, type BundleReport } from "../../lib/service/agent_api/mod.ts";

/**
 * Writes an export to `path` in one step, so that a carrier never picks up half a file. Throws ALREADY_EXISTS rather
 * than replace anything but a bundle.
 */
export async function saveBundle(path: string, pieces: AsyncIterable<BundlePiece>): Promise<BundleReport> {
  await assertReplaceable(path);
  const draft = `${path}.${process.pid}.part`;
  using _ = removedAtEnd(draft);
  await using file = await open(draft, "wx");
  for await (const piece of pieces) {
    if (piece.kind === "bytes") await file.appendFile(piece.bytes);
    else {
      await file.sync();
      renameSync(draft, path);
      return piece.report;
    }
  }
  throw new CellError("UNAVAILABLE", "exporting a bundle: the agent has ended before it was complete");
}

async function assertReplaceable(path: string): Promise<void> {
  if (path === "-") {
    throw new UsageError("a bundle is written whole, and so needs a file. For a file named -, write ./-");
  }
  if (!existsSync(dirname(path))) {
    throw new CellError("NOT_FOUND", `there is no folder ${dirname(path)}. Is its disk mounted?`);
  }
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined) return;
  const start = found.isFile() ? await Bun.file(path).slice(0, BUNDLE_MAGIC.length).text() : undefined;
  if (start === BUNDLE_MAGIC || start === "") return;
  throw new CellError("ALREADY_EXISTS", `${path} exists, and is no bundle. Name another file`);
}

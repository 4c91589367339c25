import { mkdirSync } from "node:fs";
import { link } from "node:fs/promises";
import { joinPath, systemPath } from "../../host/sys/file_events/mod.ts";
import type { Attributes } from "./change.ts";
import { attributesOf, identityOf, linkTarget, removeTree, statusOf } from "./disk_entries.ts";
import { FolderWriter } from "./folder_writer.ts";
import { copyWithHoles } from "./sparse_files.ts";

/**
 * Durably replaces `target` with these paths of `source`, with their attributes and the hard links among them. A folder
 * must come before its contents. With "link", the new files are hard links of the old ones where the disk allows it.
 */
export async function duplicateTree(
  source: string,
  paths: Iterable<string>,
  target: string,
  how: "link" | "copy",
): Promise<void> {
  await removeTree(target);
  mkdirSync(target, 0o700);
  using writer = new FolderWriter(target);
  const copies = new Map<string, string>();
  const folders = new Map<string, Attributes>();
  for (const path of paths) {
    const from = joinPath(source, path);
    const to = joinPath(target, path);
    const found = statusOf(joinPath(source, path));
    if (found?.isDirectory()) {
      await writer.apply({ kind: "folder", path });
      folders.set(path, attributesOf(found));
    } else if (found?.isSymbolicLink()) {
      await writer.apply({ kind: "link", path, target: linkTarget(from) });
      await writer.apply({ kind: "attributes", path, attributes: attributesOf(found) });
    } else if (found?.isFile()) {
      await writer.markUnsynced([{ kind: "file", path }]);
      const linked = copies.get(identityOf(found)) ?? (how === "link" ? from : undefined);
      if (linked !== undefined && await link(systemPath(linked), systemPath(to)).then(() => true, () => false)) {
        continue;
      }
      await copyWithHoles(systemPath(from), systemPath(to));
      await writer.apply({ kind: "attributes", path, attributes: attributesOf(found) });
      if (found.nlink > 1) copies.set(identityOf(found), to);
    }
  }
  for (const [path, attributes] of folders) await writer.apply({ kind: "attributes", path, attributes });
  await writer.sync();
}

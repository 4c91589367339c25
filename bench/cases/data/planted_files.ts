import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { SECOND } from "../../../lib/base/mod.ts";
import { type FileTable, PLAIN_BLOCK_BYTES, scanFolder } from "../../../lib/data/changes/mod.ts";
import { FolderCopy } from "../../../lib/data/copy/mod.ts";

const FILES_PER_FOLDER = 1000;
const CONTENTS = Buffer.alloc(500, "x");
const MODIFIED_S = 1_700_000_000;

/**
 * Adds files to a service's folder in a home whose processes have ended. A follower takes them for part of its last
 * batch. That is several times faster than replicating them.
 */
export async function plantFiles(home: string, service: string, count: number): Promise<void> {
  const folder = join(home, "data", service);
  const copy = new FolderCopy({
    folder,
    metaFolder: join(home, "copies", service),
    prepareFolder: () => void mkdirSync(folder, { recursive: true }),
    exclude: () => [],
    takeovers: () => Promise.resolve([]),
    log: console.error,
  });
  const position = await copy.position();
  const folders = count / FILES_PER_FOLDER;
  if (position !== undefined) {
    const { checksum } = withFiles(await scanFolder(folder), folders);
    // Another salt empties the journal.
    const state = { ...copy.state!, position: { ...position, checksum }, journalSalt: 0 };
    await copy.save(state);
  }
  const script = `import { mkdirSync, utimesSync, writeFileSync } from "node:fs";
for (let folder = 0; folder < ${folders}; folder++) {
  mkdirSync(String(folder));
  for (let file = 0; file < ${FILES_PER_FOLDER}; file++) {
    writeFileSync(folder + "/" + file, "${CONTENTS}");
    utimesSync(folder + "/" + file, ${MODIFIED_S}, ${MODIFIED_S});
  }
  utimesSync(String(folder), ${MODIFIED_S}, ${MODIFIED_S});
}`;
  await Bun.$`${process.execPath} -e ${script} && sync -f .`.cwd(folder);
}

function withFiles(table: FileTable, folders: number): FileTable {
  const file = { size: CONTENTS.length, mode: 0o644, blockBytes: PLAIN_BLOCK_BYTES, modifiedMs: MODIFIED_S * SECOND };
  for (let folder = 0; folder < folders; folder++) {
    table.apply({ kind: "folder", path: `${folder}` });
    for (let name = 0; name < FILES_PER_FOLDER; name++) {
      table.apply({ kind: "file", path: `${folder}/${name}`, ...file });
      table.apply({ kind: "write", path: `${folder}/${name}`, offset: 0, bytes: CONTENTS });
    }
  }
  return table;
}

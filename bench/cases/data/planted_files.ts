import { mkdirSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SECOND } from "../../../lib/base/mod.ts";
import { blockBytesOf, type FileTable, PLAIN_BLOCK_BYTES, scanFolder } from "../../../lib/data/changes/mod.ts";
import { FolderCopy } from "../../../lib/data/copy/mod.ts";
import { KEYS_FOLDER } from "../../../lib/host/home/mod.ts";
import { fileNameOf } from "../../../lib/keyed/files/mod.ts";

const FILES_PER_FOLDER = 1000;
const CONTENTS = Buffer.alloc(500, "x");
const MODIFIED_S = 1_700_000_000;

/**
 * Adds files to a service's folder in a home whose processes have ended. A follower takes them for part of its last
 * batch. That is several times faster than replicating them.
 */
export async function plantFiles(home: string, service: string, count: number): Promise<void> {
  const folder = join(home, "data", service);
  const folders = count / FILES_PER_FOLDER;
  await expectFiles(home, service, (table) => withFiles(table, folders));
  await writeFiles(folder, folders);
}

/** Like `plantFiles`, with copies of one database for the keys "planted-0" and up. */
export async function plantKeys(home: string, service: string, count: number, bytes: Uint8Array): Promise<void> {
  const paths = Array.from({ length: count }, (_, at) => `${KEYS_FOLDER}/${fileNameOf(`planted-${at}`)}`);
  const file = { size: bytes.length, mode: 0o644, blockBytes: blockBytesOf(bytes), modifiedMs: MODIFIED_S * SECOND };
  await expectFiles(home, service, (table) => {
    for (const path of paths) {
      table.apply({ kind: "file", path, ...file });
      table.apply({ kind: "write", path, offset: 0, bytes });
    }
    return table;
  });
  const folder = join(home, "data", service);
  for (const path of paths) {
    writeFileSync(join(folder, path), bytes);
    utimesSync(join(folder, path), MODIFIED_S, MODIFIED_S);
  }
  await Bun.$`sync -f .`.cwd(folder);
}

/** Gives a follower the checksum that its folder will have with the files that `add` puts into its table. */
async function expectFiles(home: string, service: string, add: (table: FileTable) => FileTable): Promise<void> {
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
  if (position !== undefined) {
    const { checksum } = add(await scanFolder(folder));
    // Another salt empties the journal.
    const state = { ...copy.state!, position: { ...position, checksum }, journalSalt: 0 };
    await copy.save(state);
  }
}

async function writeFiles(folder: string, folders: number): Promise<void> {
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

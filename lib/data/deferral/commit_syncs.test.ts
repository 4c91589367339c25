import { expect, test } from "bun:test";
import { eachInFolder } from "../../base/testing/mod.ts";
import { CommitSyncs } from "./commit_syncs.ts";

let root: string;

eachInFolder((folder) => root = folder);

test.each<[string, string[], boolean[]]>([
  ["a commit", ["data/a.db-journal", "data", "data/a.db-journal", "data/a.db"], [true, true, true, true]],
  ["a commit in a subfolder", ["data/sub/a.db-journal", "data/sub"], [true, true]],
  ["a database in WAL mode", ["data/b.db-wal", "data", "data/b.db"], [false, false, false]],
  ["a plain file after a commit", ["data/a.db-journal", "data/photo", "data"], [true, false, false]],
  ["an excluded database", ["data/a.tmp-journal", "data", "data/a.tmp"], [false, false, false]],
  ["a database in a cache", ["data/tagged/a.db-journal", "data/.cache/a.db-journal"], [false, false]],
  ["a database outside of the data", ["data2/a.db-journal", "data2", "data2/a.db"], [false, false, false]],
])("only the syncs of a copied database's commit count: %s", async (_, paths, expected) => {
  for (const path of ["data/a.db", "data/a.tmp", "data2/a.db"]) await Bun.write(`${root}/${path}-journal`, "");
  await Bun.write(`${root}/data/tagged/CACHEDIR.TAG`, "Signature: 8a477f597d28d172789f06886806bc55");
  const commits = new CommitSyncs(`${root}/data`, ["*.tmp"]);
  expect(paths.map((path) => commits.isCommit(`${root}/${path}`))).toEqual(expected);
});

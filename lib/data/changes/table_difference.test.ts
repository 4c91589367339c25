import { expect, test } from "bun:test";
import { Random } from "../../base/sim/mod.ts";
import { parentOf } from "./change.ts";
import { FileTable, PLAIN_BLOCK_BYTES } from "./file_table.ts";
import { decodeDifference, encodeDifference } from "./table_difference.ts";

function write(table: FileTable, path: string, text: string): void {
  table.apply({ kind: "file", path, size: text.length, mode: 0o644, blockBytes: PLAIN_BLOCK_BYTES, modifiedMs: 0 });
  table.apply({ kind: "write", path, offset: 0, bytes: Buffer.from(text) });
}

function changeAtRandom(table: FileTable, random: Random, count: number): FileTable {
  while (count-- > 0) {
    const folder = random.pick(["a", "b", "c"]);
    const path = `${folder}/${random.integer(0, 3)}`;
    const from = `${folder}/${random.integer(0, 3)}`;
    table.apply({ kind: "folder", path: folder });
    const attributes = { mode: 0o644, modifiedNs: BigInt(random.integer(1, 9)) };
    if (!table.entries.has(from)) write(table, from, "new");
    random.pick<() => void>([
      () => write(table, random.pick([path, from, folder]), `${count}`),
      () => table.apply({ kind: "remove", path: random.pick([path, from, folder]) }),
      () => table.apply({ kind: "attributes", path: random.pick([from, folder]), attributes }),
      () => path !== from && table.apply({ kind: random.pick(["rename", "hardlink"] as const), path, from }),
    ])();
  }
  return table;
}

function described({ entries, hardLinks, checksum, digests }: FileTable): unknown[] {
  const rows = [...entries.keys()].sort().map((path) => {
    const entry = entries.get(path)!;
    return [path, entry.attributes, entry.kind === "file" && entry.hashes[0], [...hardLinks.namesOf(path)].sort()];
  });
  return [rows, checksum, Bun.hash(digests)];
}

test("a table arrives whole by its difference, and its clones do not disturb it", () => {
  for (let seed = 1; seed <= 30; seed++) {
    const random = new Random(seed);
    const common = changeAtRandom(new FileTable(), random, 20);
    const untouched = common.clone();
    const before = described(common);
    const base = changeAtRandom(common.clone(), random, 4);
    const table = changeAtRandom(common, random, 4);
    const arrived = decodeDifference(base, encodeDifference(table, base.digests));
    expect(described(arrived), `seed ${seed}`).toEqual(described(FileTable.decode(table.encode())));
    expect(described(untouched), `seed ${seed}`).toEqual(before);
    const paths = [...arrived.entries.keys()];
    expect(paths.filter((path, at) => paths.indexOf(parentOf(path)) > at)).toEqual([]);
  }
});

test("only the entries near a differing one are sent", () => {
  const base = new FileTable();
  for (let index = 0; index < 300; index++) write(base, `${index}`, "text");
  const table = base.clone();
  write(table, "7", "other");
  const [, ...pieces] = encodeDifference(table, base.digests);
  expect(FileTable.decode(pieces).entries.size).toBeWithin(1, 4);
});

test("digests and differences of a wrong size are refused", () => {
  expect(() => encodeDifference(new FileTable(), new Uint8Array(7))).toThrow("7 bytes");
  expect(() => decodeDifference(new FileTable(), [])).toThrow("buckets");
});

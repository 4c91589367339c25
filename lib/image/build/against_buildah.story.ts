/** buildah as the judge of `.dockerignore`. */
import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { MINUTE } from "../../base/mod.ts";
import { eachInFolder, lacksTools, skipsWithout } from "../../base/testing/mod.ts";
import { contextPieces } from "./context.ts";

const FILES = [
  [".env", ".env.example", "a.log", "README.md", "CHANGES.md", "Temp1", "src/a.log", "src/.env", "src/deep/b.md"],
  ["node_modules/x/y.js", "src/node_modules/z.js", "tmp/a", "tmp/.keep", "tmp/pids/1", "tmp/pids/.keep"],
].flat();
const RULES = [
  ".env*\n!.env.example\n*.log\nnode_modules",
  "**/node_modules\n**/*.md\n!README*.md",
  "/tmp/*\n!/tmp/.keep\n/tmp/pids/*\n!/tmp/pids/.keep",
  "*\n!src\nsrc/*/*.md\n!./README.md",
  "*/*.log\n[A-Z]em??\n# README.md\n  src/deep/  ",
  "tmp\n!tmp/pids\ntmp/pids/1\nsrc/**",
];

let folder: string;
eachInFolder((made) => folder = made);

function filesIn(archive: Uint8Array): string[] {
  const listing = Bun.spawnSync(["tar", "-tf", "-", "--ignore-zeros"], { stdin: archive }).stdout.toString();
  return listing.split("\n").filter((path) => FILES.includes(path)).sort();
}

const isSkipped = lacksTools("buildah") || (process.geteuid?.() !== 0 && skipsWithout("root, for buildah"));

test.skipIf(isSkipped).each(RULES)("%j leaves the files that buildah copies", async (rules) => {
  const context = join(folder, "context");
  for (const name of [...FILES, ".dockerignore"]) {
    mkdirSync(dirname(join(context, name)), { recursive: true });
    writeFileSync(join(context, name), rules);
  }
  writeFileSync(join(folder, "Dockerfile"), "FROM scratch\nCOPY . /");
  const storage = ["--root", "storage", "--runroot", "run", "--storage-driver", "vfs"];
  const build = [
    "build",
    "--quiet",
    "--file",
    join(folder, "Dockerfile"),
    "--output",
    "type=tar,dest=copied.tar",
    context,
  ];
  await Bun.$`buildah ${storage} ${build}`.cwd(folder).quiet();
  const pieces = await contextPieces(context, join(folder, "Dockerfile"));
  const sent = Buffer.concat((await Array.fromAsync(pieces, (piece) => Array.fromAsync(piece.read(0)))).flat());
  expect(filesIn(sent)).not.toEqual([]);
  expect(filesIn(sent)).toEqual(filesIn(await Bun.file(join(folder, "copied.tar")).bytes()));
}, 1 * MINUTE);

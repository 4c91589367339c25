/** Seeded layers in which files, folders, links and whiteouts collide, unpacked by Cell and by umoci. */
import { expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Random } from "../../base/sim/mod.ts";
import { eachInFolder, forEachFixedSeed, lacksTools, SOAK_LIMIT_MS, soakSize } from "../../base/testing/mod.ts";
import { runChild } from "../../host/sys/mod.ts";
import { describeTree, type TarEntry, tarOf, writeLayout } from "../testing/mod.ts";
import { RootWriter } from "./mod.ts";

const FOLDERS = ["a", "b", "ü ñ"];
const FILES = ["f", "g", "long".repeat(40)];

let parent: string;
eachInFolder((path) => parent = path);

function oddLayers(random: Random): TarEntry[][] {
  const folder = (): string =>
    random.pick(["", "", "./", "../", "x/../"]) +
    Array.from({ length: random.integer(0, 2) }, () => `${random.pick(FOLDERS)}/`).join("");
  const path = (usual: string[]): string =>
    folder() + random.pick(random.withProbability(0.9) ? usual : [...FOLDERS, ...FILES]);
  let lastFile = "";
  const file = (): TarEntry => ({
    path: lastFile = path(FILES),
    content: String(random.integer(0, 1e6)),
    mode: random.pick([0o600, 0o666, 0o755]),
  });
  const kinds: (() => TarEntry)[] = [
    file,
    file,
    () => ({ path: `${path(FOLDERS)}/`, mode: random.pick([0o700, 0o755, 0o1777]) }),
    () => ({
      path: path(FOLDERS),
      type: "SymbolicLink",
      linkpath: random.pick([path(FOLDERS), "..", join(parent, "c")]),
    }),
    () => ({ path: `${folder()}twin`, type: "Link", linkpath: lastFile }),
    () => ({ path: `${folder()}.wh.${random.pick([...FOLDERS, ...FILES, ".wh..opq", ".wh..opq"])}` }),
  ];
  return Array.from({ length: 3 }, () => [file(), ...Array.from({ length: 6 }, () => random.pick(kinds)())]);
}

async function unpack(folder: string, layers: readonly TarEntry[][]): Promise<string[]> {
  const root = join(folder, "ours");
  const file = join(folder, "layer");
  mkdirSync(root);
  const writer = new RootWriter(root);
  for (const layer of layers) {
    writeFileSync(file, tarOf(layer));
    await writer.apply(file, () => {});
  }
  return describeTree(root);
}

test.skipIf(lacksTools("umoci"))("odd layers give the tree that umoci gives, or both refuse them", async () => {
  const seeds = { unpacked: 0, refused: 0 };
  await forEachFixedSeed(soakSize(100, 3000), async (random) => {
    const cwd = mkdtempSync(join(parent, "seed-"));
    const layers = oddLayers(random);
    writeLayout(cwd, { layers });
    // The umask decides the mode of umoci's implied folders.
    const umoci = await runChild(["sh", "-c", "umask 022; exec umoci raw unpack --rootless --image .:latest theirs"], {
      cwd,
    });
    const ours = await unpack(cwd, layers).catch((error: Error) => error.message);
    const expected = umoci.exitCode === 0 ? describeTree(join(cwd, "theirs")) : expect.any(String);
    expect(ours, `${JSON.stringify(layers)}\n${umoci.stderr}`).toEqual(expected);
    seeds[umoci.exitCode === 0 ? "unpacked" : "refused"]++;
  });
  expect(seeds.unpacked).toBeGreaterThan(seeds.refused);
}, SOAK_LIMIT_MS);

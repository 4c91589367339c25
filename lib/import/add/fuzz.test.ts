import { expect, test } from "bun:test";
import { CellError, orElse, tolerating } from "../../base/mod.ts";
import { forEachFixedSeed, mutateText, seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { parseToml, valueAt } from "../../host/toml/mod.ts";
import { withValue } from "./edit_toml.ts";

const SEEDS = seedCount(300, 20_000, 200_000);
const FILES = [
  '[cell]\nname = "web" # a "b"\nuses = ["a"]\n\n[cell.env]\nURL = \'old\'\n',
  'cell = { name = "web", env = { A = "{" } }\n',
  'cell.name = "web"\r\ncell.note = """\n[cell.env]\n"""',
];
const PIECES = [..."\n\r\"'#[]{}=.,\\\ufeff", '"""', "[[cell]]\n", "env = 1\n", "$&"];
const KEYS = ["cell", "env", "URL"];

test("a value is written into an odd cell.toml beside its other settings, or the file is refused", async () => {
  await forEachFixedSeed(SEEDS, (random) => {
    const text = mutateText(random.pick(FILES), random, PIECES);
    // `cell add` has loaded the application before it edits a file.
    const before = orElse(() => parseToml(text), undefined);
    if (before === undefined) return;
    const value = mutateText("postgres://db", random, PIECES).toWellFormed();
    const edited = tolerating(CellError, () => withValue("cell.toml", text, KEYS, value));
    if (edited === undefined) return;
    expect(valueAt(parseToml(edited), KEYS)).toBe(value);
    expect(valueAt(parseToml(edited), ["cell", "name"])).toEqual(valueAt(before, ["cell", "name"]));
  });
}, SOAK_LIMIT_MS);

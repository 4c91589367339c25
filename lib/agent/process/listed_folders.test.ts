import { expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { dirname } from "node:path";
import { buildPackage } from "../../package/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { listedDifference, missedListedFile, needsOwnFolder, overlapWarnings } from "./listed_folders.ts";

test("a library is taken to list a folder that it gets, for the files that no source names", async () => {
  await using place = new TestHome();
  const add = async (name: string): Promise<string> => {
    place.write(`web/${name}`, "");
    place.write("web/main.js", 'loadAll({ from: "./posts/" })\nexpress.static("files")\nviews("views").render("home")');
    return (await buildPackage(dirname(place.write("web/cell.toml", '[cell]\ncommand = ["true"]')))).sha256;
  };
  const plain = await add("posts/first.md");
  for (const name of ["files/manual.txt", "views/home.html"]) {
    expect(listedDifference(plain, await add(name))).toBeUndefined();
  }
  const withPost = await add("posts/second.md");
  expect(listedDifference(withPost, plain)).toBe("posts/second.md");
  expect(overlapWarnings(plain, withPost)).toEqual([expect.stringContaining("only one release has posts/second.md")]);
  expect(overlapWarnings(plain, plain)).toEqual([]);
});

test("releases take turns only for a name that one of them would find in a listing", async () => {
  await using place = new TestHome();
  const build = async (...names: string[]): Promise<string> => {
    rmSync(dirname(place.write("web/cell.toml", "")), { recursive: true });
    for (const name of names) place.write(`web/${name}`, "");
    place.write("web/main.py", 'glob("posts/*.md"); listdir("migrations"); open("views/home.html")');
    return (await buildPackage(dirname(place.write("web/cell.toml", '[cell]\ncommand = ["true"]')))).sha256;
  };
  const plain = await build();
  const withPost = await build("posts/a.md");
  const wider = await build("posts/a.png", "migrations/1.sql", "views/home.html", "views/about.html");
  const verdict = (
    running: string,
    next: string,
  ): unknown[] => [listedDifference(running, next), needsOwnFolder(running, next)];
  expect(verdict(plain, withPost)).toEqual(["posts/a.md", true]);
  expect(verdict(plain, wider)).toEqual([undefined, false]);
  expect(verdict(wider, plain)).toEqual(["migrations/1.sql", true]);
  expect(missedListedFile(wider, plain, ["ENOENT: views/about.html"])).toBe("views/about.html");
  expect(missedListedFile(wider, plain, ["ENOENT: views/home.html"])).toBeUndefined();
});

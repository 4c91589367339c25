import { expect, test } from "bun:test";
import { mkdirSync, symlinkSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { TestHome } from "../../service/testing/mod.ts";
import { ENTRIES_MAX, findUnsavedData } from "./find_unsaved_data.ts";

const UPPER = "scratch/root/0/upper";
/** The times at which a file may be written, in seconds. The root is mounted at 100, and the program is ready at 200. */
const TIMES = { image: 50, start: 150, later: 250 };

function write(place: TestHome, path: string, when: keyof typeof TIMES, text = "x"): void {
  utimesSync(place.write(UPPER + path, text), TIMES[when], TIMES[when]);
}

async function foldersIn(place: TestHome): Promise<string[]> {
  utimesSync(join(place.folder, UPPER, ".."), 100, 100);
  return (await findUnsavedData(join(place.folder, "scratch"), 200_000)).map(({ folder }) => folder);
}

test.each<[string, keyof typeof TIMES, string | undefined]>([
  ["/home/node/.app/database.sqlite", "start", "/home/node/.app"],
  ["/app/data/upload/2027/a.png", "start", "/app/data"],
  ["/etc/panel/panel.db", "start", "/etc/panel"],
  ["/srv/notes/first.md", "later", "/srv/notes"],
  ["/app/data/seed.db", "image", undefined],
  ["/app/data/config.json", "start", undefined],
  ["/usr/share/nginx/html/env.js", "start", undefined],
  ["/etc/nginx/conf.d/default.conf", "later", undefined],
  ["/tmp/work.db", "later", undefined],
  ["/var/cache/nginx/0001", "later", undefined],
  ["/root/.cache/index.db", "later", undefined],
  ["/app/__pycache__/main.pyc", "later", undefined],
  ["/app/server.pid", "later", undefined],
  ["/app/data/error.log", "later", undefined],
  ["/root/.ash_history", "later", undefined],
])("%s, written at the time %p, needs the volume %p", async (path, when, folder) => {
  await using place = new TestHome();
  write(place, path, when);
  expect(await foldersIn(place)).toEqual(folder === undefined ? [] : [folder]);
});

test("a database counts by its header, nested folders once, and a link is not followed", async () => {
  await using place = new TestHome();
  write(place, "/var/lib/app/state", "start", "SQLite format 3\0");
  write(place, "/var/lib/app/files/one", "later");
  place.write("outside/secret.db", "x");
  symlinkSync(join(place.folder, "outside"), join(place.folder, UPPER, "linked"));
  expect(await foldersIn(place)).toEqual(["/var/lib/app"]);
});

test("the search ends at its bound, and has seen the shallow folders by then", async () => {
  await using place = new TestHome();
  for (let index = 0; index < ENTRIES_MAX; index++) {
    mkdirSync(join(place.folder, UPPER, `tree/${index % 20}/${index}`), { recursive: true });
  }
  write(place, "/tree/0/0/deep/lost.db", "start");
  write(place, "/var/found.db", "start");
  expect(await foldersIn(place)).toEqual(["/var"]);
});

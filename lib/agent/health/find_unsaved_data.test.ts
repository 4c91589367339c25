import { expect, test } from "bun:test";
import { mkdirSync, symlinkSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { TestHome } from "../../service/testing/mod.ts";
import { ENTRIES_MAX, findUnsavedData } from "./find_unsaved_data.ts";

const UPPER = "kept/place/program/upper";
/** The times at which a file may be written, in seconds. The program starts at 100 and at 300, and takes 100 for that. */
const TIMES = { old: 50, start: 150, later: 250, restart: 350 };
const STARTS = [{ fromMs: 100_000, untilMs: 200_000 }, { fromMs: 300_000, untilMs: 400_000 }];

function write(place: TestHome, path: string, when: keyof typeof TIMES, text = "x"): void {
  utimesSync(place.write(UPPER + path, text), TIMES[when], TIMES[when]);
}

async function foldersIn(place: TestHome, starts: object[] = STARTS): Promise<string[]> {
  place.write(join(UPPER, "../starts.json"), JSON.stringify(starts));
  return (await findUnsavedData(join(place.folder, "kept"))).map(({ folder }) => folder);
}

test.each<[string, keyof typeof TIMES, string | undefined]>([
  ["/home/node/.app/database.sqlite", "start", "/home/node/.app"],
  ["/app/data/upload/2027/a.png", "start", "/app/data"],
  ["/etc/panel/panel.db", "start", "/etc/panel"],
  ["/srv/notes/first.md", "later", "/srv/notes"],
  ["/srv/notes/unpacked.md", "old", "/srv/notes"],
  ["/usr/share/nginx/html/env.js", "restart", undefined],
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

test("a file of the image is no data, although a start has changed its mode", async () => {
  await using place = new TestHome();
  write(place, "/app/data/seed.db", "old");
  expect(await foldersIn(place, [{ fromMs: 100_000, untilMs: Date.now() + 1 }])).toEqual([]);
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

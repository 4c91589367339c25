import { expect, test } from "bun:test";
import { cpSync, existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { readSourceFolder } from "../../../data/backup/mod.ts";
import { home } from "../../../host/home/mod.ts";
import { TestHome } from "../../../service/testing/mod.ts";
import { fillHome } from "../testing/backup_home.ts";
import { type CutRequest, takeCut } from "./cut.ts";

function write(folder: string, paths: readonly string[]): void {
  for (const path of paths) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), path);
  }
}

/** The service has the files `live`, and its agent sends the files `sent`. */
function requestOf(place: TestHome, live: string[], sent: string[], exclude: string[] = []): CutRequest {
  fillHome("hello");
  const source = join(place.folder, "sent");
  cpSync(join(home(), "data/hello"), source, { recursive: true });
  write(join(home(), "data/hello"), live);
  write(source, sent);
  mkdirSync(join(place.folder, "usb"));
  const owner = { pullDataAs: () => readSourceFolder(source) };
  return { service: "hello", owner, isOwn: true, exclude, file: join(place.folder, "usb/backup"), reservedBytes: 0 };
}

test("a cut that lacks a file which the service had all the time is refused, and leaves nothing", async () => {
  await using place = new TestHome();
  await using cleanup = new AsyncDisposableStack();
  await expect(takeCut(requestOf(place, ["base/table"], []), cleanup)).rejects.toThrow("cannot copy base/table");
  expect(readdirSync(join(place.folder, "usb"))).toEqual([]);
});

test("excluded files and caches are added to a cut, but no later log of its database", async () => {
  await using place = new TestHome();
  await using cleanup = new AsyncDisposableStack();
  const live = ["shop.db", "shop.db-wal", "index/words", ".cache/pip"];
  const { excluded } = await takeCut(requestOf(place, live, ["shop.db"], ["index", "*-wal"]), cleanup);
  expect(excluded.toSorted()).toEqual([".cache", "index"]);
});

test("a cut brings no log of an excluded database", async () => {
  await using place = new TestHome();
  await using cleanup = new AsyncDisposableStack();
  const { root } = await takeCut(requestOf(place, ["hits.db"], ["hits.db-wal"], ["hits.db"]), cleanup);
  expect(existsSync(join(root, "data/hello/hits.db-wal"))).toBe(false);
});

test("a cut leaves room for the rest of the backup", async () => {
  await using place = new TestHome();
  await using cleanup = new AsyncDisposableStack();
  const request = { ...requestOf(place, [], []), reservedBytes: Number.MAX_SAFE_INTEGER };
  await expect(takeCut(request, cleanup)).rejects.toThrow("free for a temporary copy");
});

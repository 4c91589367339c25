import { expect, test } from "bun:test";
import { LogFile } from "./log_file.ts";
import { groupsOf, logGroups } from "./log_paths.ts";
import { readLogs } from "./read_logs.ts";
import { collectPages, searchLogs } from "./search_logs.ts";
import { TemporaryHome } from "./testing/temporary_home.ts";

const ID = "0123456789abcdef";

function write(name: string, message: string, request?: string): void {
  const log = new LogFile(name);
  log.currentRequest = () => request;
  log.line("stdout", message);
  log.close();
}

test.each([ID, undefined])("a line of the request %p keeps its text, even if that ends like an id", async (request) => {
  using _home = new TemporaryHome();
  const texts = ["", "plain", `a\trequest=${"f".repeat(16)}`, `\trequest=${"-".repeat(16)}`];
  write("web@1", texts.join("\n"), request);
  expect((await readLogs("web")).map((line) => [line.text, line.request])).toEqual(
    texts.map((text) => [text, request]),
  );
});

test("a search finds a request in every kind of log, and where a program has printed its id", async () => {
  using _home = new TemporaryHome();
  for (const name of ["web@1", "web.access", "gateway.repeats"]) {
    write(name, "another", "f".repeat(16));
    write(name, name, ID);
  }
  write("app@1", `${ID} twice ${ID}`);
  const found = async (logs: string[]): Promise<string[]> =>
    (await collectPages(searchLogs({ logs, limit: 10, request: ID }))).lines.map(({ text }) => text).sort();
  expect(await found(logGroups())).toEqual([`${ID} twice ${ID}`, "gateway.repeats", "web.access", "web@1"]);
  expect(await found(groupsOf("web"))).toEqual(["web.access", "web@1"]);
});

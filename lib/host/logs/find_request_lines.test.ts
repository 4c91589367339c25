import { expect, test } from "bun:test";
import { findRequestLines } from "./find_request_lines.ts";
import { LogFile } from "./log_file.ts";
import { ALL_SERVICES } from "./log_paths.ts";
import { readLogs } from "./read_logs.ts";
import { TemporaryHome } from "./testing/temporary_home.ts";

const ID = "0123456789abcdef";

function write(name: string, message: string, request?: string): void {
  const log = new LogFile(name);
  log.currentRequest = () => request;
  log.line("stdout", message);
  log.close();
}

test.each([ID, undefined])("a line of the request %p keeps its text, even if that ends like an id", (request) => {
  using _home = new TemporaryHome();
  const texts = ["", "plain", `a\trequest=${"f".repeat(16)}`, `\trequest=${"-".repeat(16)}`];
  write("web@1", texts.join("\n"), request);
  expect(readLogs("web").map((line) => [line.text, line.request])).toEqual(texts.map((text) => [text, request]));
});

test("a search finds a request in every kind of log, and where a program has printed its id", async () => {
  using _home = new TemporaryHome();
  for (const name of ["web@1", "web.access", "gateway.repeats"]) {
    write(name, "another", "f".repeat(16));
    write(name, name, ID);
  }
  write("app@1", `${ID} twice ${ID}`);
  const found = (service: string): Promise<string[]> =>
    Array.fromAsync(findRequestLines(service, ID), ({ text }) => text);
  expect(await found(ALL_SERVICES)).toEqual([`${ID} twice ${ID}`, "gateway.repeats", "web.access", "web@1"]);
  expect(await found("web")).toEqual(["web@1", "web.access"]);
});

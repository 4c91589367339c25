import { afterEach, beforeEach, expect, jest, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DAY, SECOND } from "../../base/mod.ts";
import { formatAccess, parseAccess } from "./access_line.ts";
import { AccessLogs } from "./access_logs.ts";
import { LOG_BYTES_MAX } from "./rotation.ts";
import { accessLoggedServices, loggedServices, logPaths, removeLogs } from "./log_paths.ts";
import { readLogs } from "./read_logs.ts";

const ENTRY = {
  address: "::1",
  method: "GET",
  host: "a.example",
  path: "/",
  status: 200,
  durationMs: 3,
  referrer: "",
  userAgent: "a b",
};
const homeBefore = process.env["CELL_HOME"];
let stopping: AbortController;

beforeEach(() => {
  process.env["CELL_HOME"] = mkdtempSync(join(tmpdir(), "cell-test-"));
  stopping = new AbortController();
  jest.useFakeTimers();
});

afterEach(() => {
  jest.advanceTimersByTime(SECOND);
  stopping.abort();
  jest.useRealTimers();
  rmSync(process.env["CELL_HOME"]!, { recursive: true });
  if (homeBefore === undefined) delete process.env["CELL_HOME"];
  else process.env["CELL_HOME"] = homeBefore;
});

test("a client's text stays in its field, and is cut", () => {
  const line = formatAccess({
    ...ENTRY,
    host: "a b",
    path: "/".repeat(9000),
    referrer: "/?key=1",
    userAgent: '"\n\x1b\x9b',
  });
  expect(parseAccess(line)).toEqual({
    ...ENTRY,
    host: "a%20b",
    path: "/".repeat(512),
    referrer: "/",
    userAgent: "%22%0A%1B%9B",
  });
});

test("a busy service stays within its own bound, and a stop writes the last lines", async () => {
  // On a disk with room, the log would wait for the agent and grow further.
  using _disk = spyOn(fs, "statfsSync").mockReturnValue({ bsize: 1, bavail: LOG_BYTES_MAX } as never);
  const logs = new AccessLogs(() => true, stopping.signal);
  logs.add("quiet", ENTRY);
  for (let count = 0; count < 20_000; count++) logs.add("busy", { ...ENTRY, path: "/".repeat(500) });
  expect(await readLogs("quiet.access")).toEqual([]);
  stopping.abort();
  expect((await readLogs("quiet.access")).map(({ text }) => parseAccess(text))).toEqual([ENTRY]);
  for (const path of Object.values(logPaths("busy.access"))) {
    expect(statSync(path).size).toBeLessThanOrEqual(LOG_BYTES_MAX);
  }
  expect(loggedServices()).toEqual([]);
});

test("a log goes with its service, or 14 days after the last request for a service that is gone", () => {
  const logs = new AccessLogs((service) => service === "kept", stopping.signal);
  for (const service of ["kept", "gone", "removed"]) logs.add(service, ENTRY);
  jest.advanceTimersByTime(13 * DAY);
  removeLogs("removed");
  expect(accessLoggedServices().sort()).toEqual(["gone", "kept"]);
  jest.advanceTimersByTime(2 * DAY);
  expect(accessLoggedServices()).toEqual(["kept"]);
});

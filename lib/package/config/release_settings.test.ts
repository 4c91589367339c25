import { expect, test } from "bun:test";
import { releaseSettings } from "./release_settings.ts";
import { parseServiceConfig } from "./service_config.ts";

const parse = (line: string) => parseServiceConfig("cell.toml", `[cell]\n${line}`);

test("a file without such keys has no settings, so its package keeps its hash", () => {
  expect(parse('name = "shop"')).toEqual({ name: "shop" });
  expect(releaseSettings({})).toEqual({
    startTimeoutMs: 30_000,
    drainTimeoutMs: 8_000,
    beforeReleaseTimeoutMs: 600_000,
    disposable: [],
  });
});

test("settings are kept as they were written, and parsed where they are needed", () => {
  const config = parse('drain_timeout = "1m30s"');
  expect(config).toEqual({ settings: { "cell.drain_timeout": "1m30s" } });
  expect(releaseSettings(config).drainTimeoutMs).toBe(90_000);
});

test.each(["8", '"0s"', '"999ms"', '"61m"', '"never"'])("a timeout of %s is refused", (value) => {
  expect(() => parse(`drain_timeout = ${value}`))
    .toThrow('cell.toml:2: [cell] drain_timeout: expected a duration in quotes from "1s" to "1h"');
});

test("keys and values of a later version count as not written", () => {
  expect(releaseSettings({ settings: { "cell.later": 1, "cell.drain_timeout": "never" } })).toEqual(
    releaseSettings({}),
  );
});

test.each([
  ["", 30],
  ["volumes = []", 30],
  ['volumes = ["/data"]', 300],
  ['volumes = ["/data"]\nstart_timeout = "10s"', 10],
  ['volumes = ["/data"]\n[cell.tcp]\n[cell.data]\nopen_files = true', 600],
])("an image with %j may start for %d s", (text, seconds) => {
  expect(releaseSettings(parse(`image = "db"\n${text}`)).startTimeoutMs).toBe(seconds * 1000);
});

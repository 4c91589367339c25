import { expect, test } from "bun:test";
import { MINUTE } from "../../base/mod.ts";
import { dataSettings, requiresInterception } from "./data_settings.ts";
import { releaseSettings } from "./release_settings.ts";
import { parseServiceConfig, type ServiceConfig } from "./service_config.ts";

function withOpenFiles(keys: string): ServiceConfig {
  return parseServiceConfig("cell.toml", `[cell]\n${keys}\n[cell.data]\nopen_files = true`);
}

test("open_files needs a program, which gets time to recover unless start_timeout is set", () => {
  expect(() => withOpenFiles("")).toThrow("set [cell] command or image");
  expect(releaseSettings(withOpenFiles('command = ["db"]')).startTimeoutMs).toBe(10 * MINUTE);
  expect(releaseSettings(withOpenFiles('command = ["db"]\nstart_timeout = "1m"')).startTimeoutMs).toBe(MINUTE);
});

test("trust_fsync implies open_files", () => {
  const config = (keys: string): ServiceConfig => parseServiceConfig("cell.toml", `${keys}\ntrust_fsync = true`);
  expect(requiresInterception(config('[cell]\ncommand = ["db"]\n[cell.data]'))).toBe(true);
  expect(() => config('[cell]\ncommand = ["db"]\n[cell.data]\nopen_files = false')).toThrow("cannot be combined");
  expect(() => config("[cell.data]")).toThrow("set [cell] command or image");
});

test.each([
  ['command = ["db"]\n[cell.tcp]\n[cell.data]', true],
  ['image = "postgres:18"\nvolumes = ["/data"]\n[cell.tcp]\n[cell.data]', true],
  ['command = ["db"]\n[cell.tcp]\n[cell.data]\nopen_files = false', false],
  ['command = ["web"]\n[cell.http]\n[cell.data]', false],
  ['command = ["web"]\n[cell.http]\n[cell.data]\nopen_files = true', true],
  ["[cell.data]", false],
])("a service with %j is intercepted: %p, and only the key restricts its nodes", (keys, isIntercepted) => {
  const config = parseServiceConfig("cell.toml", `[cell]\n${keys}`);
  expect(dataSettings(config)!.openFiles).toBe(isIntercepted);
  expect(requiresInterception(config)).toBe(keys.endsWith("open_files = true"));
});

import { expect, test } from "bun:test";
import { MINUTE } from "../../base/mod.ts";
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

test("trust_fsync needs open_files", () => {
  const text = '[cell]\ncommand = ["db"]\n[cell.data]\ntrust_fsync = true';
  expect(() => parseServiceConfig("cell.toml", text)).toThrow("it needs open_files = true");
});

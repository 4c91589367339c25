import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { forEachFixedSeed, mutateText, seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { parseServiceConfig } from "./service_config.ts";

const SEEDS = seedCount(300, 20_000, 500_000);
/** Each line of the file, as a key and its value. Only values are mutated, because the TOML parser is not Cell's. */
const SETTINGS = Object.entries({
  "image": '"postgres:18"',
  "volumes": '["/data"]',
  "mounts": '{ "/photos" = "{host:/mnt/photos:ro}", "/run/key" = "{secret:KEY}", "/etc/app" = "./conf" }',
  "secrets": '["KEY"]',
  "devices": '["/dev/dri"]',
  "sidecars": '{ proxy = { image = "nginx:1.27", user = "1:1" } }',
  "health.command": '["pg_isready"]',
  "http.port": "80",
  "http.hosts": '["*.example.com", "wiki.home.arpa"]',
  "http.allow_from": '["192.168.0.0/16", "fd00::/8"]',
  "http.headers": '{ X-Frame-Options = "DENY", Vary = "{stage}" }',
  "data.open_files": "true",
  "data.trust_fsync": "true",
  "data.stay_up": "true",
  "data.failover_after": '"5s"',
});
const PIECES = [..."/:.{}*-0 ", "..", "\\n", "\\r", "\\u0000", "\\u001b", "é", "host:", ":rw", "/128", "9".repeat(400)];

function textOf(settings: readonly (readonly [string, string])[]): string {
  return `[cell]\n${settings.map(([key, value]) => `${key} = ${value}`).join("\n")}\n`;
}

test("the unchanged file is accepted", () => {
  expect(() => parseServiceConfig("cell.toml", textOf(SETTINGS))).not.toThrow();
});

test("an odd value is accepted, or refused with a short message that names the file", async () => {
  await forEachFixedSeed(SEEDS, (random) => {
    const [odd] = random.pick(SETTINGS);
    const text = textOf(SETTINGS.map(([key, value]) => [key, key === odd ? mutateText(value, random, PIECES) : value]));
    try {
      parseServiceConfig("cell.toml", text);
    } catch (error) {
      if (!(error instanceof CellError) || error.code !== "INVALID_ARGUMENT") throw error;
      expect(error.message).toMatch(/^cell\.toml[^]{1,1500}$/);
    }
  });
}, SOAK_LIMIT_MS);

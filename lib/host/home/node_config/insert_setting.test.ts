import { expect, test } from "bun:test";
import { withSetting } from "./insert_setting.ts";

test("a location is written where it stood commented out, and nothing else changes", () => {
  const text =
    '# mine\n[node] # me\nid = "a"\n\n# where\n# region = "default"\n#zone="x"\n[network]\n# region = "no"\n';
  expect(withSetting(text, "node", "region", "eu")).toBe(text.replace('# region = "default"', 'region = "eu"'));
  expect(withSetting(text, "node", "zone", "rack-1")).toBe(text.replace('#zone="x"', 'zone = "rack-1"'));
});

test("a location of which nothing stood there comes first in [node]; without [node] nothing is written", () => {
  expect(withSetting('[network]\n[ node ]\nid = "a"', "node", "zone", "b")).toBe(
    '[network]\n[ node ]\nzone = "b"\nid = "a"',
  );
  expect(withSetting('node = { id = "a" }\n', "node", "zone", "b")).toBe('node = { id = "a" }\n');
});

import { expect, test } from "bun:test";
import { dirname } from "node:path";
import { buildPackage } from "../../package/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { RELEASE } from "../../state/testing/sample_state.ts";
import { previewOf, type ServiceDescription } from "./deploy_changes.ts";

test("a preview names the paths that become writable", async () => {
  await using place = new TestHome();
  const described = async (setting: string): Promise<ServiceDescription> => {
    const { sha256 } = await buildPackage(
      dirname(place.write("wiki/cell.toml", `[cell]\ncommand = ["true"]\n${setting}`)),
    );
    return { ...RELEASE, package: sha256, settings: {} };
  };
  const { changes } = previewOf("wiki", await described(""), await described('writable = ["pages/", "a.ini"]'));
  expect(changes).toContainEqual({ key: "writable", before: null, after: '["a.ini","pages"]' });
});

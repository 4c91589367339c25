import { expect, test } from "bun:test";
import { TemporaryHome } from "../../host/logs/testing/temporary_home.ts";
import { CAPSID_DEFAULTS } from "../../host/sandbox/mod.ts";
import { samplePackage } from "../services/testing/sample_package.ts";
import { wideSandboxes } from "./wide_sandboxes.ts";

test("a service is named while it sees its owner's files without having asked for that", () => {
  using _ = new TemporaryHome();
  const settings = {
    earlier: {},
    confined: { capsid: CAPSID_DEFAULTS },
    off: { capsid: { ...CAPSID_DEFAULTS, sandbox: "off" } },
  } as const;
  const services = Object.entries(settings)
    .map(([name, fields]) => ({ name, releases: [{ package: samplePackage(fields), marks: {} }] }));
  const texts = (runsBare: boolean, platform = "linux"): string[] =>
    wideSandboxes(services, () => runsBare, platform).map(({ text }) => text);
  expect(texts(false)).toEqual([expect.stringMatching(/^earlier .* until its next deploy/)]);
  expect(texts(true)).toEqual(["earlier", "confined"].map((name) => expect.stringMatching(`^${name} runs without`)));
  expect(texts(true, "darwin")).toEqual([]);
});

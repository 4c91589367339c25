/** Images as skopeo writes them and as Debian's docker-registry serves them, pulled by the binary's child process. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { eachInHome, rejection } from "../../lib/base/testing/mod.ts";
import { platformOf, PLATFORMS } from "../../lib/image/format/mod.ts";
import { pullImage, resolveImage } from "../../lib/image/pull/mod.ts";
import { writeLayout } from "../../lib/image/testing/mod.ts";
import { run } from "../harness/install_tool.ts";
import { COMMAND } from "../harness/mod.ts";
import { lacksRegistry, REGISTRY_LOGIN, startRegistry, type TestRegistry } from "./kit/mod.ts";

describe.skipIf(lacksRegistry())("an image", () => {
  let registry: TestRegistry;
  let folder: string;
  beforeAll(async () => void (registry = await startRegistry()));
  afterAll(() => registry[Symbol.asyncDispose]());
  eachInHome((path) => {
    folder = path;
    // With layers that the registry knows, skopeo would keep their compression.
    const first = [{ path: "gone", content: folder }];
    const top = (content: string) => [{ path: ".wh.gone" }, { path: "platform", content }];
    writeLayout(folder, ...PLATFORMS.map((platform) => ({ platform, layers: [first, [], [], top(platform)] })));
  });

  async function expectPulled(reference: string, credentials?: string): Promise<void> {
    const { digest } = await resolveImage(reference, { folder, credentials });
    const { root } = await pullImage({ digest, reference, credentials, command: [...COMMAND, "__image"] });
    expect([readdirSync(root), readFileSync(join(root, "platform"), "utf8")]).toEqual([["platform"], platformOf()]);
  }

  test.each([
    ["oci", []],
    ["docker", ["--format=v2s2"]],
    ["zstd", ["--dest-compress-format=zstd"]],
  ])("of two platforms is pulled with a login: %s", async (name, options) => {
    await expectPulled(await registry.push(folder, `team/${name}:1`, options), REGISTRY_LOGIN);
  });

  test("needs the right login, unless it is public", async () => {
    const reference = await registry.push(folder, "team/private:1");
    expect((await rejection(expectPulled(reference))).message).toContain("needs a login");
    expect((await rejection(expectPulled(reference, "ann:guess"))).message).toContain("The login is wrong");
    expect((await rejection(expectPulled(`${reference}0`, REGISTRY_LOGIN))).code).toBe("NOT_FOUND");
    await expectPulled(await registry.push(folder, "public/app"));
  });

  test("with a corrupt layer fails with the child's error", async () => {
    writeLayout(folder, { layers: [[{ path: "corrupted" }]] });
    const reference = await registry.push(folder, "public/corrupt");
    await registry.corruptTopLayer(reference);
    expect((await rejection(expectPulled(reference))).code).toBe("DATA_LOSS");
  });

  test.each([["docker-archive", "docker-archive"], ["oci-archive", "oci"]])(
    "is read from skopeo's %s",
    async (format, kind) => {
      await run(["skopeo", "--insecure-policy", "copy", "oci:.:latest", `${format}:app.tar:app:1`], folder);
      await expectPulled(`${kind}:app.tar:app:1`);
    },
  );
});

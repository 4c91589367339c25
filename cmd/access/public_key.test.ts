import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { makeTemporaryFolder } from "../../lib/host/sys/mod.ts";
import { fingerprintOf, readFingerprint } from "./public_key.ts";

test.skipIf(lacksTools("ssh-keygen")).each(["ed25519", "ecdsa", "rsa"])(
  "the fingerprint of an %s key is that of ssh-keygen, and its private key is refused",
  async (type) => {
    const path = join(makeTemporaryFolder("cell-test-"), "key");
    await Bun.$`ssh-keygen -q -t ${type} -N ${""} -f ${path}`;
    expect(readFingerprint(`${path}.pub`)).toBe((await Bun.$`ssh-keygen -l -f ${path}`.text()).split(" ")[1]!);
    expect(() => readFingerprint(path)).toThrow("expected one public key");
    const line = readFileSync(`${path}.pub`, "utf8").trim();
    for (const text of [`${line}\n${line}`, `command="sh" ${line}`, line.slice(0, 60)]) {
      expect(fingerprintOf(text)).toBeUndefined();
    }
    await Bun.$`rm -r ${join(path, "..")}`;
  },
);

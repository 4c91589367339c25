import { expect } from "bun:test";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../../../lib/base/testing/mod.ts";
import { until } from "../../../harness/mod.ts";
import { busyboxImage } from "../../../images/kit/mod.ts";
import { FROM_BACKUP } from "../upgrade_methods.ts";
import type { StoredThing } from "./check_interface.ts";

/** Like a database, it keeps a file open, and notes its password at its first start. It serves its volume. */
const START = '[ -e /db/password ] || echo "$PASSWORD" >/db/password; exec 3<>/db/open; exec httpd -f -p 80 -h /db';

/** Whether this machine cannot run the image of `images`. */
export function lacksImageTools(): boolean {
  return process.platform !== "linux" || lacksTools("bwrap", "busybox");
}

function freePort(): number {
  using listener = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data() {} } });
  return listener.port;
}

/** `images/`, a volume with the write logs of `open_files`, a generated secret, and the claim of a public port. */
export const images: StoredThing = {
  title: "an image has its volume, its generated secret and its public port, and deploys again",
  async make(node) {
    const port = freePort();
    const config = (version: number): string =>
      `[cell]
image = "oci:../../archive-image"
command = ["sh", "-c", '${START}']
volumes = ["/db"]
secrets = ["PASSWORD"]
env = { VERSION = "${version}" }
[cell.tcp]
[cell.ports]
${port} = 80
[cell.data]
copies = 1
open_files = true
[cell.cluster]
where = ["node=${node.name}"]
`;
    const deploy = async (version: number): Promise<void> => {
      node.write("archive/shelf/cell.toml", config(version));
      busyboxImage(join(node.folder, "archive-image"));
      await node.ok(["deploy", "./archive", "--observe", "0"]);
      // From now on only the home has the image.
      rmSync(join(node.folder, "archive-image"), { recursive: true });
    };
    const shell = async (line: string): Promise<string> =>
      (await node.ok(["exec", "shelf", "--", "sh", "-c", line])).stdout;
    const served = (name: string): Promise<string> =>
      until(async () => {
        const response = await fetch(`http://127.0.0.1:${port}/${name}`, { keepalive: false }).catch(() => undefined);
        return response?.ok ? await response.text() : undefined;
      }, `${name} at the public port`);
    node.write("archive/cell.toml", '[app]\nname = "archive"\ngenerated_secrets = ["PASSWORD"]\n');
    await deploy(1);
    await shell("echo before 1<>/db/open && sync /db/open");
    const password = await served("password");
    expect(password).toMatch(/^[0-9a-f]{64}\n$/);

    return async (upgrade) => {
      if (upgrade === FROM_BACKUP) await node.ok(["data", "takeover", "shelf", "--yes"]);
      expect(await served("open")).toBe("before\n");
      expect(await shell('echo "$PASSWORD"; echo after >>/db/open; sync /db/open')).toBe(password);
      await deploy(2);
      expect([await served("open"), await shell('echo "$VERSION $PASSWORD"')]).toEqual([
        "before\nafter\n",
        `2 ${password}`,
      ]);
    };
  },
};

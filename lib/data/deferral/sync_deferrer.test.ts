import { expect, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { eachInHome, lacksTools, skipsWithout, thrownBy } from "../../base/testing/mod.ts";
import { PermitFile, runDirectory, SyncPermit } from "../../host/home/mod.ts";
import { canInterceptWrites } from "../../host/sys/file_calls/mod.ts";

const isSkipped = process.platform !== "linux" || lacksTools("setpriv") ||
  (!canInterceptWrites() && skipsWithout("a kernel that can intercept writes"));
let folder: string;

eachInHome((made) => {
  folder = made;
  mkdirSync(runDirectory(), { recursive: true });
  PermitFile.create("busy").close();
});

test.skipIf(isSkipped)("a busy worker skips its own syncs, and only while it has the permit", async () => {
  await Bun.$`mkfifo ${folder}/rows-journal`;
  const script = join(import.meta.dir, "testing/busy_service.ts");
  expect(await Bun.$`setpriv --no-new-privs ${process.execPath} ${script}`.cwd(folder).env(process.env).json()).toEqual(
    {
      asks: true,
      beforeGrant: false,
      granted: true,
      inChild: false,
      revoked: false,
    },
  );
});

test.skipIf(isSkipped)("an agent notices the grant of an earlier one that has not exited", () => {
  const [earlier, later] = [new SyncPermit("busy"), new SyncPermit("busy")];
  earlier.grant();
  later.revoke();
  expect(thrownBy(() => later.assertRevoked()).code).toBe("UNAVAILABLE");
  earlier.revoke();
  later.assertRevoked();
});

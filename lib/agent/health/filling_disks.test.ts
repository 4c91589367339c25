import { expect, spyOn, test } from "bun:test";
import * as files from "node:fs/promises";
import { dataDirectory } from "../../host/home/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { FillingDisks } from "./filling_disks.ts";

test("a service's disk that hangs holds up no check, and only one call", async () => {
  await using _home = new TestHome();
  for (const service of ["notes", "photos"]) dataDirectory(service);
  using statfs = spyOn(files, "statfs").mockReturnValue(new Promise<never>(() => {}));
  const disks = new FillingDisks();
  for (const nowMs of [0, 1]) await disks.findings(nowMs);
  expect(statfs).toHaveBeenCalledTimes(1);
});

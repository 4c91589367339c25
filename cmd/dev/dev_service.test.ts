import { expect, test } from "bun:test";
import { dirname } from "node:path";
import { holdsWithin } from "../../lib/base/mod.ts";
import { readServiceConfig } from "../../lib/package/mod.ts";
import { TestHome } from "../../lib/service/testing/mod.ts";
import { DevService } from "./dev_service.ts";

test("a service starts only when the job in its after has succeeded", async () => {
  await using place = new TestHome();
  const folderWith = (name: string, text: string): string =>
    dirname(place.write(`${name}/cell.toml`, `[cell]\n${text}`));
  // The packed folder has no image, which would have to be downloaded.
  const folder = folderWith("packed", 'command = ["true"]');
  const services = new Map<string, DevService>();
  const deployed = [] as string[];
  const context = {
    root: folder,
    services,
    agent: { deploy: ({ service }: { service: string }) => deployed.push(service), follow: () => [] },
    log: { say: () => {}, error: () => {} },
    app: () => ({}),
    ready: () => 80,
    onProgress: () => {},
  };
  for (const [name, text] of [["job", ""], ["web", 'image = "a"\nafter = ["job"]']] as const) {
    const config = readServiceConfig(folderWith(name, text));
    services.set(name, new DevService(Object({ name, folder, config }), Object(context)));
  }
  for (const name of ["web", "job", "web"]) {
    const service = services.get(name)!;
    DevService.refresh([service]);
    await holdsWithin(Infinity, () => service.phase === "up" || service.phase === "failed");
  }
  expect(deployed).toEqual(["job", "web"]);
});

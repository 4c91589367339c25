import { expect, test } from "bun:test";
import { dirname } from "node:path";
import { CellError } from "../../lib/base/mod.ts";
import { TestHome } from "../../lib/service/testing/mod.ts";
import { claimWaitingSecrets } from "./own_name.ts";

test("a deploy-only key still sets a new secret on a server that cannot record its application", async () => {
  await using place = new TestHome();
  using undo = new DisposableStack();
  undo.adopt(process.cwd(), (folder) => process.chdir(folder));
  place.write("shop/web/cell.toml", '[cell]\ncommand = ["true"]');
  process.chdir(dirname(place.write("shop/cell.toml", "[app]")));
  const asked: string[] = [];
  await claimWaitingSecrets({
    setWaitingApp(service, app) {
      asked.push(service, app);
      return Promise.reject(new CellError("PERMISSION_DENIED", "this ssh key may only deploy services"));
    },
  }, "web");
  expect(asked).toEqual(["web", "shop"]);
});

import { expect, test } from "bun:test";
import { join } from "node:path";
import { eachInFolder } from "../../../base/testing/mod.ts";
import { ArchiveWriter } from "../../home/mod.ts";
import { type State, STATE_FORMAT } from "../place/mod.ts";
import { unpackPart, withPlainNames } from "./forged_states.ts";

let folder: string;
eachInFolder((made) => void (folder = made));

function stateWith({ digest = "0a", id = "1b", sha256 = "2c", name = "web" }): State {
  return {
    ...{ format: STATE_FORMAT, cluster: "", node: "vps", members: [], hosts: [], uncovered: [], releases: "" },
    parts: [{ name: "node", digest, pieces: [] }],
    events: [{ id, node: "attic" }],
    services: [{ name, backup: "none", hasCopy: false, release: { package: sha256, settings: null } }],
  };
}

test.each(["digest", "id", "sha256", "name"])("a state whose %s is a path is refused", (field) => {
  expect(withPlainNames(stateWith({}))).toEqual(stateWith({}));
  expect(() => withPlainNames(stateWith({ [field]: "a/../../other" }))).toThrow("invalid name");
});

test("an archive with a link is refused", async () => {
  const archive = join(folder, "archive");
  {
    using writer = new ArchiveWriter(archive, { node: "vps", createdAt: 0 });
    writer.add({ path: "data/web/out", source: "", target: Buffer.from(folder) });
    writer.end();
  }
  await expect(unpackPart(archive, join(folder, "stage"))).rejects.toThrow("symbolic link");
});

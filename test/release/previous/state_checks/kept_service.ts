import { expect } from "bun:test";
import { deployVault, setPassword, viewOn } from "../secret_service_fixture.ts";
import type { StoredThing } from "./check_interface.ts";

const PASSWORD = "sesame = ö";

/** `fleet.records`, `sealed/`, `keys/seal.key`, and the packages of earlier releases. */
export const keptService: StoredThing = {
  title: "a kept service sees its secret, and rolls back to an earlier release with the variables of then",
  async make(node) {
    await deployVault(node, "first", "red", "--keep", "1", "--where", `node=${node.name}`);
    await setPassword(node, PASSWORD);
    await deployVault(node, "second", "green");
    const releases = () => node.json<object[]>(["rollback", "vault", "--list", "--json"]);
    const secrets = () => node.json<object[]>(["secret", "ls", "vault", "--json"]);
    const before = { releases: await releases(), secrets: await secrets() };
    expect(before.secrets).toMatchObject([{ name: "PASSWORD", readers: [node.name] }]);

    return async () => {
      expect({ releases: await releases(), secrets: await secrets() }).toMatchObject(before);
      expect(await viewOn(node)).toEqual({ code: "second", color: "green", password: PASSWORD });
      expect(await node.json<object>(["rollback", "vault", "--json"])).toMatchObject({ release: 4, keep: 1, up: 1 });
      expect(await viewOn(node)).toEqual({ code: "first", color: "red", password: PASSWORD });
    };
  },
};

import { expect } from "bun:test";
import { type ClusterNode, until } from "../../../harness/mod.ts";
import type { StoredThing } from "./check_interface.ts";

const HOST = "club.internal";

/** Returns the status that the gateway gives a visitor with this password. */
async function statusFor(node: ClusterNode, password?: string): Promise<number> {
  const { http } = await node.call<{ http: string }>("gateway", "status");
  const login = password === undefined ? {} : { authorization: `Basic ${btoa(`me:${password}`)}` };
  return (await fetch(`http://${http}/`, { headers: { host: HOST, ...login }, keepalive: false })).status;
}

async function expectGuarded(node: ClusterNode, password: string, wrong: string): Promise<void> {
  await until(async () => await statusFor(node, password) === 200, "the site to accept its password");
  expect([await statusFor(node), await statusFor(node, wrong)]).toEqual([401, 401]);
}

/** The rules of a site among the fleet's records, and the secret that they name. */
export const sitePassword: StoredThing = {
  title: "a site opens only with its password, which can be changed",
  async make(node) {
    node.write("club/index.html", "members only");
    node.write("club/cell.toml", `[cell.http]\nhosts = ["${HOST}"]\npassword = "DOOR"\n`);
    await node.ok(["secret", "set", "club", "DOOR", "--new"], { stdin: "sesame" });
    await node.ok(["deploy", "./club", "--observe", "0"]);
    await expectGuarded(node, "sesame", "barley");

    return async () => {
      await expectGuarded(node, "sesame", "barley");
      await node.ok(["secret", "set", "club", "DOOR"], { stdin: "barley" });
      await expectGuarded(node, "barley", "sesame");
    };
  },
};

import { expect, test } from "bun:test";
import { eachInHome, rejection } from "../../../base/testing/mod.ts";
import { initHome } from "../../../host/home/mod.ts";
import { packageManifest } from "../../../package/mod.ts";
import { samplePackage } from "../../services/testing/sample_package.ts";
import { assertUnreserved } from "./confine_release.ts";
import { DeployChecks } from "./deploy_checks.ts";

const LOST = "0".repeat(64);

eachInHome(() => initHome());

/** Returns the package that an admin's deploy of `next` releases over the package `current`. */
async function released(current: string, next: string, grants: readonly string[]): Promise<string> {
  const fleet = {
    isKept: () => true,
    current: () => ({ package: current }),
    view: { extensions: { read: () => grants } },
  };
  const artifacts = { manager: { hold: () => Promise.reject(new Error("no node has it")) } };
  const unused = Object({ answer() {} });
  const checks = new DeployChecks(unused, unused, Object(fleet), Object(artifacts), unused, unused);
  return (await checks.confine({ service: "a", package: next, mode: "deploy" })).package;
}

test("an admin's release inherits the confinement of the release before it", async () => {
  const sha256 = await released(samplePackage({ isConfined: true }), samplePackage(), ["ann"]);
  expect(packageManifest(sha256).isConfined).toBe(true);
});

test("a lost package is replaced only if nobody has ever had a grant", async () => {
  const next = samplePackage();
  expect(await released(LOST, next, [])).toBe(next);
  expect((await rejection(released(LOST, next, ["ann"]))).message).toContain("says whether it is confined");
});

test.each([
  ["orders", { allow: ["orders"] }],
  ["orders--pr-1", { allow: ["orders--*"] }],
  ["orders", { remoteImports: { orders: ["place"] } }],
])("the name %s is reserved by another application's %j, but not by the person's own", (service, fields) => {
  const take = (app: string, name: string = service): void => {
    const manifest = packageManifest(samplePackage({ ...fields, app: { name: app, prefixed: [] } }));
    assertUnreserved({ apps: ["shop"], stages: [] }, name, [manifest]);
  };
  expect(() => take("bank")).toThrow("--app orders");
  expect(() => take("bank", "cart")).not.toThrow();
  expect(() => take("shop")).not.toThrow();
});

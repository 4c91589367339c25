import { expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { eachInHome } from "../../../base/testing/mod.ts";
import { SealKey } from "../../../fleet/artifacts/mod.ts";
import { DEFAULT_SIZING } from "../../../fleet/core/service_record_edits.ts";
import { initHome } from "../../../host/home/mod.ts";
import { CAPSID_DEFAULTS } from "../../../host/sandbox/mod.ts";
import { packagePath } from "../../../package/mod.ts";
import type { DeployChange } from "../../../service/agent_api/mod.ts";
import { samplePackage } from "../../services/testing/sample_package.ts";
import { RELEASE } from "../../../state/testing/sample_state.ts";
import { PreviewService } from "./preview_service.ts";
import { TakeoverSettings } from "../secrets/takeover_settings.ts";

type Serve = (caller: { node: string }, service: string) => Promise<Uint8Array>;

const GUARDS = { allow: ["teller"], capsid: CAPSID_DEFAULTS };

eachInHome(() => initHome());

/** The changes to guards if ann keeps `next` in the place of bob's deployment of `current`. Ann lacks that package. */
async function takeoverChanges(current: string, next: () => string): Promise<DeployChange[]> {
  const key = new SealKey();
  const spec = { sealKey: key.publicKey, managers: ["*"] };
  const nodes = ["ann", "bob"].map((name) => ({ id: name[0]!.repeat(32), name, isLive: true, spec }));
  const view = { self: nodes[0], statusOf: () => ({ isByHand: true }) };
  const fleet = { nodes: () => nodes, view, isKept: () => Promise.resolve(false) };
  const parts = { fleet, artifacts: { key } } as never;
  const nodeWith = (service: unknown) => ({ store: { service: () => service } }) as never;
  const served = Promise.withResolvers<Uint8Array>();
  const answer = ({ takeoverSettings }: { takeoverSettings: Serve }) =>
    served.resolve(takeoverSettings({ node: nodes[0]!.id }, "a"));
  const stored = { releases: [{ ...RELEASE, package: current, role: "active" }] };
  new TakeoverSettings(nodeWith(stored), { answer } as never, parts);
  await served.promise;
  rmSync(packagePath(current), { recursive: true, force: true });

  const remoteNodes = { agentOf: () => ({ takeoverSettings: () => served.promise }) };
  const cluster = { answer() {}, networkFor: () => ({ remoteNodes }) } as never;
  const takeover = new TakeoverSettings(nodeWith(undefined), cluster, parts);
  const editor = {
    check: () => Promise.resolve({ size: undefined, sizing: DEFAULT_SIZING, variables: { warnings: [] } }),
  };
  const previews = new PreviewService(nodeWith(undefined), {} as never, { fleet, editor, takeover } as never);
  const { changes } = await previews.previewKeep({ service: "a", package: next(), mode: "deploy" });
  return changes.filter(({ key }) => key === "sandbox" || key === "access.allow");
}

test("a take-over from another node names the guards that it lifts", async () => {
  expect(await takeoverChanges(samplePackage(GUARDS), samplePackage)).toEqual([
    { key: "sandbox", before: "own files", after: "whole machine" },
    { key: "access.allow", before: '["teller"]', after: null },
  ]);
});

test("a take-over from another node does not name the guards that stay", async () => {
  const next = () => samplePackage({ ...GUARDS, allow: ["teller", "ops"] });
  expect(await takeoverChanges(samplePackage(GUARDS), next)).toEqual([
    { key: "access.allow", before: '["teller"]', after: '["teller","ops"]' },
  ]);
});

test("a release whose package cannot be read is not taken for one without guards", async () => {
  expect(await takeoverChanges(RELEASE.package, samplePackage)).toEqual([
    { key: "sandbox", before: "(unknown)", after: "whole machine" },
    { key: "access.allow", before: "(unknown)", after: null },
  ]);
});

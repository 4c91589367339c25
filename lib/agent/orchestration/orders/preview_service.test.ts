import { expect, test } from "bun:test";
import { eachInHome } from "../../../base/testing/mod.ts";
import { DEFAULT_SIZING } from "../../../fleet/core/service_record_edits.ts";
import { initHome } from "../../../host/home/mod.ts";
import { CAPSID_DEFAULTS } from "../../../host/sandbox/mod.ts";
import type { DeployChange } from "../../../service/agent_api/mod.ts";
import { samplePackage } from "../../services/testing/sample_package.ts";
import { RELEASE } from "../../../state/testing/sample_state.ts";
import { PreviewService } from "./preview_service.ts";

const GUARDS = { allow: ["teller"], capsid: CAPSID_DEFAULTS };

eachInHome(() => initHome());

/** The changes to guards if the cluster gets `next` in the place of this node's own service, which runs `current`. */
async function takeoverChanges(current: string, next: () => string): Promise<DeployChange[]> {
  const stored = { releases: [{ ...RELEASE, package: current, role: "active" }] };
  const sealed = { variablesOf: async () => ({}), secretNames: async () => [] };
  const local = { store: { service: () => stored }, sealed, supervisor: {} } as never;
  const fleet = { isKept: () => Promise.resolve(false) };
  const editor = {
    confined: (request: unknown) => Promise.resolve(request),
    check: () => Promise.resolve({ size: undefined, sizing: DEFAULT_SIZING, variables: { warnings: [] } }),
  };
  const previews = new PreviewService(local, {} as never, { fleet, editor } as never);
  const { changes } = await previews.previewKeep({ service: "a", package: next(), mode: "deploy" });
  return changes.filter(({ key }) => key === "sandbox" || key === "access.allow");
}

test("a take-over names the guards that it lifts", async () => {
  expect(await takeoverChanges(samplePackage(GUARDS), samplePackage)).toEqual([
    { key: "sandbox", before: "own files", after: "whole machine" },
    { key: "access.allow", before: '["teller"]', after: null },
  ]);
});

test("a take-over does not name the guards that stay", async () => {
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

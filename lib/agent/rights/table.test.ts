import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { AGENT_SCHEMA, type Grant } from "../../service/agent_api/mod.ts";
import { Guard } from "./guard.ts";
import { rowOf } from "./table.ts";

const METHODS = Object.keys(AGENT_SCHEMA.methods);
const ADMIN: Grant = { name: "ada", key: "key", level: "admin", apps: [], stages: [], until: null };

function guardOf(grant: () => Grant | undefined, entries: string[] = []): Guard {
  return new Guard("key", {
    grants: { ofKey: grant, refresh: () => Promise.resolve() },
    names: {
      identityOf: (service) => ({ service, app: service, stage: undefined }),
      isFree: () => false,
      isDeployed: () => true,
      pendingOf: () => [],
      claim: () => {},
    },
    record: ({ kind, user, text }) => void entries.push(`${kind} ${user} ${text}`),
  });
}

test("each method of the agent has a row, which an admin passes", async () => {
  expect(METHODS.filter((method) => rowOf(method) === undefined)).toEqual([]);
  for (const method of METHODS) await guardOf(() => ADMIN).decide(method, rowOf(method), []);
});

test.each(["newMethod", "constructor"])("%s has no row, and is refused even to an admin", async (method) => {
  const entries: string[] = [];
  const deciding = guardOf(() => ADMIN, entries).decide(method, rowOf(method), []);
  await expect(deciding).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  expect(entries).toEqual([`refusal ada refused: ${method}`]);
});

test("each call is decided by the grant of that moment", async () => {
  let grant: Grant | undefined = { ...ADMIN, level: "deploy", apps: ["shop"] };
  const { fn } = guardOf(() => grant).handler("restart", { fn: () => "restarted" });
  const restart = (): unknown => Reflect.apply(fn, undefined, ["shop"]);
  expect(await restart()).toBe("restarted");
  for (grant of [{ ...grant, level: "view" as const }, undefined]) {
    await expect(restart()).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  }
});

test("a refusal by the method itself is recorded too", async () => {
  const entries: string[] = [];
  const guard = guardOf(() => ({ ...ADMIN, level: "deploy", apps: ["shop"] }), entries);
  const { fn } = guard.handler("rollback", { fn: () => Promise.reject(new CellError("PERMISSION_DENIED", "no")) });
  await expect(Reflect.apply(fn, undefined, ["shop"])).rejects.toThrow("no");
  expect(entries.at(-1)).toBe("refusal ada refused: rollback");
});

test("a deploy-only key calls these methods, and no other", () => {
  const withRule = (rule: string): string => METHODS.filter((one) => rowOf(one)!.deployOnly === rule).sort().join(" ");
  expect(withRule("any")).toBe(
    "appMembers blobOffset builder capacity cluster dataStatus delayedStatus delegation discover downloadImage " +
      "endsForPort eventParties eventsStatus findings fleet follow followKept gap guards imageNodes instances " +
      "kept keptFailure latestPackage lockApp logNames logs logsWithRequests look machine members nodeExposures offerNews" +
      " origins packageFilePages packageFiles packageImages packageImports packagedApps patternSecrets portNews publicNode " +
      "publicPorts pullImage readings releaseCommit releases renewCertificate requestLines resolveImage " +
      "retainedSecrets retryPort sandboxWarnings scaling schedules schemaChanges searchLogs secrets secretsLostWith " +
      "serviceImports services sites speciesSchema stageTerms status storeBlob storePackage storePackageChanges tryBackup " +
      "tunnel unfitFor visitSite waitingApp whereabouts",
  );
  expect(withRule("no role")).toBe(
    "acceptRunMisfits attributeRelease beginAppStep buildImage cancelAppDeploy deploy deployCanary " +
      "deployScaled findSecrets finishAppDeploy keep previewDeploy previewKeep previewRollback providePatternSecrets provideSecrets " +
      "remove restoreAppMember retainSecrets rollback runMisfits setSecrets setWaitingApp undoRelease",
  );
});

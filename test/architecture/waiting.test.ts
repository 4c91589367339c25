/** Code waits for a condition with `holdsWithin`, `pollWithin` or `retryWithin`. This rule reads the formatted sources as text. */
import { expect, test } from "bun:test";
import { read, SOURCES } from "./import_graph.ts";

/** The loops that sleep by themselves, by their reason. A file is listed once for each sleep. */
const OWN_LOOPS = {
  "paces work, and waits for no condition": [
    "cmd/call/route_sampler.ts",
    "cmd/cluster/agent_watch_loops.ts",
    "cmd/observe/merged_logs/merged_lines.ts",
    "cmd/observe/merged_logs/merged_lines.ts",
    "cmd/observe/top.ts",
    "lib/agent/orchestration/species/species_monitor.ts",
    "lib/fleet/fleet_driver.ts",
    "lib/fleet/fleet_service.ts",
    "lib/events/service/event_hand_over.ts",
    "lib/gateway/catalog/blocking_queries.ts",
    "lib/gateway/dashboard/page/form_call.ts",
    "lib/open/relay/relay.ts",
    "lib/project/create_service.ts",
    "lib/store/membership/member_survey.ts",
    "lib/store/replica/command_submitter.ts",
  ],
  "opens a broken stream again": [
    "cmd/cluster/agent_watch_loops.ts",
    "cmd/dht/get.ts",
    "lib/gateway/dashboard/page/json_lines_reader.ts",
    "lib/store/client/store_watch.ts",
  ],
  "backs off, or pauses at random": [
    "cmd/store/kv/numeric_conditions.ts",
    "lib/fleet/artifacts/artifact_manager.ts",
    "lib/data/backup/s3_storage.ts",
    "lib/gateway/acme/acme_account.ts",
    "lib/gateway/acme/acme_client.ts",
    "lib/image/sources/registry_http.ts",
    "lib/registry/mirror/push_to_mirror.ts",
    "lib/service/program/health_checks.ts",
    "lib/service/program/sidecar.ts",
    "lib/store/client/counter_transaction.ts",
  ],
  "counts attempts instead of time, which a stalled machine would use up": [
    "cmd/upgrade/upgrade_cluster.ts",
    "lib/events/schedules/schedule_driver.ts",
    "lib/events/service/event_hand_over.ts",
    "lib/gateway/port/retired_servers.ts",
    "lib/host/home/service_names/claim_name.ts",
    "lib/host/home/service_names/claim_name.ts",
  ],
};

const SLEEP = /\bBun\.sleep\(|\bawait sleep\(|\bsetTimeout\((?:resolve|done)\b/;
const LOOP = /^\s*(?:for|while|do)\b/;

/** The lines that sleep in the head or the body of a loop. */
function sleepsInLoops(code: string): string[] {
  if (!SLEEP.test(code)) return [];
  const loopIndents: number[] = [];
  // A line that begins with a parenthesis may close the head of a loop.
  return code.split("\n").filter((line) => /^\s*[^\s)]/.test(line)).filter((line) => {
    const indent = line.search(/\S/);
    while (indent <= (loopIndents.at(-1) ?? -1)) loopIndents.pop();
    if (LOOP.test(line)) loopIndents.push(indent);
    return loopIndents.length > 0 && SLEEP.test(line);
  });
}

test("the rule finds a sleep in a loop, and none after it", () => {
  expect(sleepsInLoops("while (!isUp()) await Bun.sleep(5);\nawait Bun.sleep(5);")).toHaveLength(1);
  expect(sleepsInLoops("for (\n  ;;\n) {\n  if (a) {\n    await sleep(5);\n  }\n}\nawait sleep(5);")).toHaveLength(1);
});

test("no loop polls by hand: use holdsWithin, pollWithin or retryWithin of lib/base", () => {
  const found = SOURCES.flatMap((path) => sleepsInLoops(read(path)).map(() => path));
  expect(found).toEqual(Object.values(OWN_LOOPS).flat().sort());
});

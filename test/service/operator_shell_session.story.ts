/**
 * One operator's day on one machine, typed into a real shell: every step builds on the ones before. The single commands have
 * tests of their own. This story checks that they fit together in scripts.
 */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import type { ServiceProcess } from "../../lib/service/inspect/mod.ts";
import { ClusterNode, type Finished, until } from "../harness/mod.ts";

const LIBRARY = `export function lend({ title }: { title: string }) {
  return { receipt: \`lent: \${title}\` };
}
`;

let node: ClusterNode;
beforeAll(async () => {
  node = new ClusterNode("desk");
  node.write("library.ts", LIBRARY);
  await node.serve("kiosk.ts", LIBRARY);
  await node.ok(["call", "kiosk", "lend", "title=Emma"]);
});
afterAll(() => node[Symbol.asyncDispose]());

function shell(lines: string): Promise<Finished> {
  return node.script(node.write("typed.sh", `set -eu\n${lines}\n`));
}

/** Runs lines that have to succeed, and gives the lines of their output. */
async function linesOf(lines: string): Promise<string[]> {
  const { exit, stdout, stderr } = await shell(lines);
  expect(exit, stderr).toBe(0);
  return stdout.trimEnd().split("\n");
}

test("an agent and its roles are started in the background, all at once", async () => {
  const { exit, stdout, stderr } = await shell(`
    cell init
    cell nucleus >agent.log 2>&1 &
    jobs=
    for role in vivaldi autoscaler "dht --port 0" "consensus -i 3"; do
      cell deploy $role & jobs="$jobs $!"
    done
    for job in $jobs; do wait $job; done
    cell health`);
  expect(exit, stderr).toBe(0);
  expect(stdout).toMatch(/^healthy$/m);
  expect(stderr).not.toContain("cannot be reached");
}, MINUTE);

test.each(["registry", "codegen", "worker", "nucleus"])("a deploy of %s says what to type instead", async (part) => {
  const { exit, stderr } = await shell(`cell deploy ${part}`);
  expect(stderr).toMatch(new RegExp(`^error: ${part} (is|needs) .*cell \\w+`));
  expect(exit).toBe(2);
});

test("a service is deployed by its name, scaled, and shown by every listing", async () => {
  const counts = await linesOf(`
    cell deploy library --instances 2 >&2
    cell scale library 3 >&2
    for listing in ps topology discover; do cell $listing | grep -c 'library@'; done`);
  expect(counts).toEqual(["3", "3", "3"]);
}, MINUTE);

test("the roles answer commands and plain calls", async () => {
  const [floor, open, loans, route, policy] = await linesOf(`
    cell dht put floor "second, left" >&2
    cell dht get floor
    cell call dht store key=open value=9-17 ttl_secs=600 >&2
    cell dht get open
    cell dht stats >&2
    cell call consensus write key=loans value=7 >&2
    cell kv get loans
    cell call vivaldi route target_cell=library max_results=2
    cell call autoscaler registerPolicy cell_name=library min_instances=3 max_instances=4 \\
      target_cpu=80 target_memory_mb=256 target_latency_ms=900 cooldown_secs=30`);
  expect([floor, open, loans]).toEqual(["second, left", "9-17", "7"]);
  expect(JSON.parse(route!).instances).toHaveLength(2);
  expect(JSON.parse(policy!)).toMatchObject({ min_instances: 3, max_instances: 4, target_cpu: 80 });
}, MINUTE);

test.skipIf(lacksTools("python3"))("Python calls the service and a role through generated clients", async () => {
  const answers = await linesOf(`
    for name in library consensus; do cell generate $name --language python --output $name.py; done
    python3 - <<'END'
from consensus import ConsensusClient
from library import LibraryClient

library = LibraryClient()
library.connect()
print(library.lend(title="Ulysses")["receipt"])
print(ConsensusClient().read(key="loans")["value"])
END`);
  expect(answers).toEqual(["lent: Ulysses", "7"]);
}, MINUTE);

test.skipIf(lacksTools("git"))("a second machine finds, installs and calls a published service", async () => {
  await using reader = new ClusterNode("reader");
  node.write("catalogue/catalogue.ts", LIBRARY);
  const [found, answer] = await linesOf(`
    git init --quiet --bare mirror.git
    cell registry publish ./catalogue --mirror "$PWD/mirror.git" >&2
    key=$(cell registry key | awk '$1 == "authority" { print $2 }')
    export CELL_HOME='${reader.home}'
    cell up >&2
    cell registry trust desk "$key" --mirror "$PWD/mirror.git" >&2
    cell registry search lend | tail -n 1
    cell registry install catalogue >&2
    cell call catalogue lend title=Beloved`);
  expect(found).toMatch(/^catalogue +1 +desk /);
  expect(answer).toBe('{"receipt":"lent: Beloved"}');
}, MINUTE);

test("a service of cell run that nobody calls any more shows no calls a second", async () => {
  const kiosk = async () => (await node.json<ServiceProcess[]>(["ps", "kiosk", "--json"]))[0]!;
  await until(async () => (await kiosk()).callsPerSecond === 0, "the one call to be past");
  expect(await kiosk()).toMatchObject({ calls: 1, cpuShare: expect.any(Number) });
  const [titles, row] = (await linesOf("cell top --once kiosk | grep -A 1 CALLS/S")).map((line) => line.split(/ {2,}/));
  expect(row![titles!.indexOf("CALLS/S")]).toBe("0");
}, MINUTE);

test("everything comes back after the run folder was emptied", async () => {
  await linesOf('rm -rf "$CELL_HOME"/run/*; cell init');
  const check = "cell health; cell kv get loans; cell call library lend title=Emma";
  await until(async () => (await shell(check)).exit === 0, "the sockets to be back");
  expect(await linesOf(check)).toEqual(["healthy", "7", '{"receipt":"lent: Emma"}']);
}, MINUTE);

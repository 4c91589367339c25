import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { COMMANDS } from "../../cmd/cli/commands.ts";
import { type Admission, AGENT_SCHEMA, type KeptService, type ListedGrant } from "../../lib/service/agent_api/mod.ts";
import type { Timeline } from "../../lib/service/history/mod.ts";
import {
  type ClusterNode,
  CommandMachine,
  type Finished,
  lacksSsh,
  SshServer,
  TestCluster,
  until,
} from "../harness/mod.ts";
import { RawSession, type Subject, walk } from "./method_walk.ts";

const words = (text: string): string[] => text.trim().split(/\s+/);

/** What each level may call, written down apart from the agent's table: whatever it names, and for its own services. */
const VIEW_ANY = words(`cluster members capacity nodeExposures intermittentNodes usage tunnel status fleet instances
  readings discover watch services sites publicPorts appMembers packagedApps serviceImports ownedData origins sandboxes
  findings history delegation publicNode speciesSchema eventParties schedules eventsStatus delayedStatus logNames`);
const VIEW_OWN = words(`logs logsWithRequests requestLines kept whereabouts keptFailure releases releaseCommit guards
  scaling sandboxWarnings follow followKept gap endsForPort portNews offerNews dataStatus waitingApp speciesUse
  copyReceivedAt listRuns look searchLogs`);
const DEPLOY_ANY = words(`machine builder storePackage blobOffset storeBlob stageData controlExec changeFormat
  deadLetters allDeadLetters stageTerms patternSecrets`);
const DEPLOY_OWN = words(`unfitFor storePackageChanges packageFiles packageFilePages packageImports latestPackage
  packageImages imageNodes resolveImage downloadImage pullImage buildImage previewKeep keep previewRollback rollback
  undoRelease attributeRelease scale stop restart changeOn scaleByLoad schemaChanges tryBackup visitSite lockApp
  beginAppStep finishAppDeploy cancelAppDeploy restoreAppMember setWaitingApp deleteStageData secrets setSecrets
  secretsLostWith retainSecrets retainedSecrets dropRetainedSecrets findSecrets provideSecrets exec execInside pushData
  holdData restoreData backupState pullDataAs listKeys restoreKey deleteKey pullKey acceptUnrestored retryRuns cancelRuns
  runMisfits acceptRunMisfits runSchedule purgeEvents setStageTerms productionData copyProductionData dataLogin
  setPatternSecrets providePatternSecrets remove database databaseUsers`);
/** These would turn to a registry, so only their refusal is tried. */
const PULLING = words("resolveImage downloadImage pullImage buildImage");
const METHODS = Object.keys(AGENT_SCHEMA.methods);

describe.skipIf(lacksSsh())("people with grants", () => {
  const cleanup = new AsyncDisposableStack();
  let vps: ClusterNode, attic: ClusterNode, shed: ClusterNode, laptop: CommandMachine, ssh: SshServer;

  const cell = (who: string, line: string, server = ssh): Promise<Finished> =>
    laptop.cell(["--remote", who, ...words(line)], { env: { ...server.env, USER: "laptop" }, stdin: "typed" });

  async function ok(who: string, line: string): Promise<string> {
    const { exit, stdout, stderr } = await cell(who, line);
    expect(exit, stderr).toBe(0);
    return stdout;
  }

  async function grant(name: string, rights: string, server = ssh): Promise<void> {
    await vps.ok(["access", "add", name, "--key", server.newKey(name), ...words(rights)]);
  }

  async function historyOf(name: string): Promise<string[]> {
    const { entries } = await vps.json<Timeline>(["history", "--json", "--by", name]);
    return entries.map(({ kind, service, text }) => `${kind} ${service} ${text}`);
  }

  async function subjectOf(service: string, app: string): Promise<Subject> {
    return { service, app, package: (await vps.ask<KeptService>("kept", service)).releases[0]!.package };
  }

  function writeService(path: string, settings = ""): void {
    const name = path.split("/")[1]!;
    laptop.write(`${path}/cell.toml`, `[cell]\n${settings}`);
    laptop.write(`${path}/${name}.ts`, `console.log("${name} is here");\nexport const ping = (): string => "${name}";`);
  }

  beforeAll(async () => {
    const { nodes } = cleanup.use(await TestCluster.start({ vps: {}, attic: {}, shed: {} }));
    [vps, attic, shed] = nodes as [ClusterNode, ClusterNode, ClusterNode];
    laptop = cleanup.use(new CommandMachine());
    ssh = cleanup.use(SshServer.of(vps, { asksCell: true }));
    laptop.write("shop/cell.toml", '[app]\nname = "shop"\n');
    writeService("shop/orders", 'secrets = ["TOKEN"]\n');
    laptop.write("blog/cell.toml", '[app]\nname = "blog"\n');
    writeService("blog/posts");
    await ok("vps", "deploy blog");
    await grant("ann", "--app shop --can deploy --until 30d");
    await grant("vic", "--app shop --can view");
    await grant("ci", "--app shop --can deploy --stage pr-*");
    await grant("ada", "--can admin");
  });
  afterAll(() => cleanup.disposeAsync());

  test("a person deploys her application, and the history has her name", async () => {
    await ok("ann", "secret set orders TOKEN --new");
    await ok("ann", "deploy shop");
    expect(await ok("ann", "call orders ping")).toBe('"orders"\n');
    await ok("ann", "exec orders -- true");
    expect(await historyOf("ann")).toEqual([
      "secret orders TOKEN set",
      "deploy orders release 1 deployed",
      "access orders exec of true",
    ]);
    const grants = await attic.json<ListedGrant[]>(["access", "--json"]);
    expect(grants.map(({ name, lastSeen }) => [name, lastSeen !== null]))
      .toEqual([["ada", false], ["ann", true], ["ci", false], ["vic", false]]);
  });

  test.each(["status --all", "ps --all", "logs --all", "logs orders", "logs --all --grep here", "history", "discover"])(
    "cell %s shows a viewer the own application only",
    async (line) => {
      const shown = await ok("vic", line);
      expect(shown).toContain("orders");
      expect(shown).not.toContain("posts");
    },
  );

  test.each([
    ["vic", "call orders ping"],
    ["vic", "restart orders"],
    ["vic", "deploy shop"],
    ["ann", "logs posts"],
    ["vic", "logs posts --grep here"],
    ["vic", "logs attic/posts --since 1h"],
    ["ann", "call posts ping"],
    ["ann", "describe posts"],
    ["ann", "deploy blog"],
    ["ann", "deploy shop/orders --name posts"],
    ["ann", "deploy vivaldi --name other"],
    ["ann", "secret set posts TOKEN"],
    ["ann", "exec posts -- true"],
    ["ann", "db shell posts"],
    ["ann", "db rotate-password posts"],
    ["ann", "rm posts"],
    ["ann", "backup vps.backup"],
    ["ann", "access rm vic"],
    ["ci", "deploy shop"],
    ["ci", "exec orders -- true"],
    ["ci", "secret set posts TOKEN --new --stage pr-1"],
    ["ci", "secret set orders TOKEN --new --stage live"],
  ])("%s may not run cell %s", async (who, line) => {
    expect(await cell(who, line)).toMatchObject({ exit: 5, stderr: expect.stringContaining(`${who} may only`) });
  });

  test("the server runs commands for an admin, and none below", async () => {
    for (const who of ["vic", "ann", "ada"]) {
      using session = new RawSession(ssh, who);
      const outcomes = new Set<unknown>();
      for (const { name } of who === "ada" ? [{ name: "token" }] : COMMANDS) {
        const request = { words: [name, "--help"], env: [], terminals: [], columns: 80, rows: 24 };
        const output = Array.fromAsync(session.client.stream("run", [request, async function* () {}()]));
        outcomes.add(await output.then(() => "ran", ({ code }) => code));
      }
      expect([...outcomes]).toEqual([who === "ada" ? "ran" : "PERMISSION_DENIED"]);
    }
    expect(await historyOf("vic")).toContain("refusal nucleus refused: cell token");
  });

  test("a key gets no shell and no forwarding", async () => {
    const run = (...args: string[]) => Bun.$`ssh -F ${ssh.clientConfig} ${args} < /dev/null`.quiet().nothrow();
    const marker = join(laptop.folder, "marker");
    await run("ada", `touch ${marker}`);
    expect(existsSync(marker)).toBe(false);
    using listener = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: () => new Response() });
    expect((await run("-W", `127.0.0.1:${listener.port}`, "ada")).stderr.toString()).toContain("prohibited");
  });

  test("the recipe for CI previews a new pull request, and removes it", async () => {
    const page = readFileSync(join(import.meta.dir, "../../docs/operating/access.md"), "utf8");
    const lines = page.match(/(?<=^ {4}cell ).*"pr-\$PR".*/gm)!.map((line) => line.replace('"pr-$PR"', "pr-17"));
    const options = { cwd: join(laptop.folder, "shop"), env: { ...ssh.env, CELL_REMOTE: "ci" }, stdin: "typed" };
    for (const line of lines) {
      const { exit, stderr } = await laptop.cell(words(line.replace(/<.*/, "")), options);
      expect(exit, stderr).toBe(0);
      if (line.startsWith("deploy")) expect(await ok("ci", "call orders ping --stage pr-17")).toBe('"orders"\n');
    }
    expect(await vps.ask("kept", "orders--pr-17")).toBeNull();
    expect(await historyOf("ci")).toContain("change orders--pr-17 removed");
  });

  test("the dashboard shows a person's services, and its connection reaches nothing else", async () => {
    await vps.ok(words("deploy gateway --observe=0s --no-tokens --http=0 --consul=false --dns=false"));
    const running = laptop.start(words("dashboard --json --remote vic"), { env: ssh.env });
    await running.until(() => running.stdout.includes("}"), "the link");
    const url = new URL(JSON.parse(running.stdout).url);
    const headers = { Authorization: `Bearer ${url.searchParams.get("token")}` };
    const status = async (path: string, init = {}) => (await fetch(new URL(path, url), init)).status;
    expect(await status("/")).toBe(200);
    expect(await status("/metrics")).toBe(401);
    expect(await status("/_cell/logs?service=posts", { headers })).toBe(403);
    expect(await status("/orders/ping", { headers, method: "POST" })).toBe(403);
    let shown = "";
    for await (const bytes of (await fetch(new URL("/_cell/live", url), { headers })).body!) {
      if ((shown += Buffer.from(bytes)).includes("timeline") && shown.endsWith("\n")) break;
    }
    expect(shown).toContain("orders");
    expect(shown).not.toContain("posts");
    running.signal("SIGINT");
    await running.exited();
  });

  test("each method passes at its level only, and for no other application, on this node and on another", async () => {
    const [own, other] = [await subjectOf("orders", "shop"), await subjectOf("posts", "blog")];
    const passing = async (who: string, subject: Subject, methods = METHODS, node?: string): Promise<string[]> => {
      using session = new RawSession(ssh, who);
      const passed = await walk(session.agent(node), methods, subject);
      const leaks = [...passed].filter(([, text]) => !/^[A-Z_]+: /.test(text) && text.includes("posts"));
      if (who !== "ada") expect(leaks).toEqual([]);
      return [...passed.keys()].sort();
    };
    const any = [...VIEW_ANY, ...DEPLOY_ANY];
    expect(await passing("vic", other)).toEqual(VIEW_ANY.toSorted());
    expect(await passing("vic", own)).toEqual([...VIEW_ANY, ...VIEW_OWN].sort());
    expect(await passing("ann", other)).toEqual(any.toSorted());
    expect(await passing("ann", other, METHODS, "attic"))
      .toEqual(any.filter((method) => method !== "tunnel" && method !== "services").sort());
    // A key for stages may read the code of no release of production.
    expect(await passing("ci", own)).toEqual(any.toSorted());
    const allowed = [...any, ...VIEW_OWN, ...DEPLOY_OWN];
    expect(await passing("ann", own, METHODS.filter((method) => !allowed.includes(method)))).toEqual([]);
    const tried = allowed.filter((method) => !PULLING.includes(method));
    expect(await passing("ann", own, tried)).toEqual(tried.toSorted());
    const ofAdmins = [...tried, ...words("grants tokens holders clusterBackup")];
    expect(await passing("ada", other, ofAdmins)).toEqual(ofAdmins.toSorted());
  });

  test("nobody below admin writes another name into the history", async () => {
    await ok("ann", "secret set orders TOKEN --new");
    await ok("ann", "deploy shop");
    using session = new RawSession(ssh, "ann");
    const agent = session.agent();
    await agent.call("restart", ["orders"]);
    await agent.call("attributeRelease", ["orders", 0, { user: "mallory" }]);
    await vps.ask("restart", "orders");
    await agent.call("attributeRelease", ["orders", 0, { user: "mallory" }]);
    const { entries } = await vps.json<Timeline>(["history", "--json", "orders"]);
    expect(entries.filter(({ text }) => text.startsWith("restarted")).slice(-2).map(({ user }) => user))
      .toEqual(["ann", undefined]);
  });

  test("a person works with a service's data, and her unchanged deploy changes nothing", async () => {
    laptop.write("shop/notes/notes.ts", "export const ping = (): void => {};");
    laptop.write("shop/notes/cell.toml", "[cell.data]\ncopies = 1\n");
    await ok("ann", "deploy shop");
    expect((await cell("ann", "deploy shop")).stderr).toContain("shop is up to date");
    await ok("ann", "exec notes -- touch note");
    await ok("ann", "data pull notes pulled");
    expect(existsSync(join(laptop.folder, "pulled/note"))).toBe(true);
  });

  test("a key for stages gets production's data and the secrets of a pattern only as an admin allows", async () => {
    const preview = "deploy shop --stage pr-2 --data-from production --expire 1d";
    const refused = { exit: 5, stderr: expect.stringContaining("ci may only") };
    expect(await cell("ci", "secret set orders TOKEN --stage pr-*")).toMatchObject(refused);
    await ok("ada", "secret set orders TOKEN --stage pr-*");
    expect(await cell("ci", preview)).toMatchObject(refused);
    expect(await vps.ask("kept", "notes--pr-2")).toBeNull();
    await grant("bot", "--app shop --can deploy --stage pr-* --data-from production");
    await ok("bot", preview);
    expect(await ok("bot", "exec notes --stage pr-2 -- ls")).toContain("note\n");
    expect(await ok("bot", "exec orders --stage pr-2 -- printenv TOKEN")).toBe("typed\n");
    expect(await historyOf("bot")).toContain("access notes--pr-2 a copy of production's data was requested");
    expect(await historyOf("bot")).toContainEqual(expect.stringContaining("the stage shop/pr-2 has copied data"));
    expect((await cell("bot", "data pull notes stolen")).exit).toBe(5);
    using session = new RawSession(ssh, "ci");
    const copy = Array.fromAsync(session.agent().stream("copyProductionData", ["shop/pr-2", ["notes--pr-2"]]));
    expect(await copy.catch(({ code }) => code)).toBe("PERMISSION_DENIED");
    await ok("bot", "rm --stage pr-2 --app shop --delete-data --yes");
    expect(await vps.ask<unknown[]>("stageTerms", "pr-2")).toEqual([]);
  });

  test("a name that a person has reserved is not hers once the owner has deployed it", async () => {
    using session = new RawSession(ssh, "ann");
    const agent = session.agent();
    await agent.call("beginAppStep", ["shop", 0, ["billing"]]);
    await vps.deploy("billing", "export const ping = (): number => 1;");
    for (const [method, ...args] of [["secrets", "billing"], ["finishAppDeploy", "shop", []]] as const) {
      expect(await agent.call(method, args).catch(({ code }) => code)).toBe("PERMISSION_DENIED");
    }
  });

  test("narrowing a grant lists the secrets that it no longer covers", async () => {
    const kim = { name: "kim", key: `SHA256:${"k".repeat(43)}`, apps: ["shop"], stages: [], until: null };
    expect(await vps.ask<Admission | null>("addGrant", { ...kim, level: "deploy" })).toBeNull();
    expect((await vps.ask<Admission>("addGrant", { ...kim, level: "deploy" })).services).toEqual([]);
    expect((await vps.ask<Admission>("addGrant", { ...kim, level: "view" })).services).toContain("orders");
    await vps.ok(words("access rm kim"));
  });

  test("removal on another node ends a session, and lists the secrets", async () => {
    const following = laptop.start(words("logs orders -f --remote ann"), { env: ssh.env });
    await following.until(() => following.stdout.includes("orders is here"), "the log");
    expect((await attic.ok(words("access rm ann"))).stdout).toMatch(/^orders TOKEN\n(orders .*\n)*$/);
    expect(await following.exited()).not.toBe(0);
    expect(following.stderr).toContain("the access of ann has ended");
    expect((await cell("ann", "status")).stderr).toContain("Permission denied");
  });

  test("expiry ends a session", async () => {
    await grant("tim", "--app shop --can view");
    const [{ key }] = (await vps.json<ListedGrant[]>(["access", "--json"])).filter(({ name }) => name === "tim") as [
      ListedGrant,
    ];
    const until = new Date(Date.now() + 8000);
    await vps.ask("addGrant", { name: "tim", key, level: "view", apps: ["shop"], stages: [], until });
    const { exit, stderr } = await cell("tim", "logs orders -f");
    expect(stderr).toMatch(/the access of tim has ended|Permission denied|has no access/);
    expect(exit).not.toBe(0);
  });

  test("a node that was off admits nobody who was removed meanwhile", async () => {
    using other = SshServer.of(shed, { asksCell: true });
    await grant("sam", "--app shop --can view", other);
    await until(async () => (await cell("sam", "status", other)).exit === 0, "shed to admit sam");
    await shed.ok(["down"]);
    await vps.ok(words("access rm sam"));
    await shed.up();
    expect((await cell("sam", "status", other)).stderr).toContain("Permission denied");
  });

  test("a person's first deploy generates the application's secrets, in production and in a stage", async () => {
    await grant("gia", "--app wiki --can deploy");
    laptop.write("wiki/cell.toml", '[app]\nname = "wiki"\ngenerated_secrets = ["SALT"]\n');
    writeService("wiki/pages", 'secrets = ["SALT"]\n');
    for (const stage of ["", "--stage qa"]) {
      await ok("gia", `deploy wiki ${stage}`);
      expect(await ok("gia", `secret ls pages ${stage}`)).toContain("SALT");
    }
  });
});

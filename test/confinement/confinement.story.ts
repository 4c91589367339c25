/**
 * A service that Ann deploys through a real sshd tries each way to the application "bank". The same code, deployed by
 * the owner without a sandbox, is the control. All decoys are in the story's own network namespaces.
 */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { chmodSync, copyFileSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import type { CatalogInstance } from "../../lib/service/agent_api/mod.ts";
import type { KeptService } from "../../lib/service/agent_api/mod.ts";
import {
  asNormalUser,
  type ClusterNode,
  CommandMachine,
  type Finished,
  lacksSsh,
  Lan,
  Running,
  SshServer,
  TestCluster,
  until,
  whyNoLan,
} from "../harness/mod.ts";
import { ip } from "../harness/network_namespaces.ts";
import { busyboxImage } from "../images/kit/mod.ts";
import { RawSession } from "../remote/method_walk.ts";

const isSkipped = lacksSsh() || lacksTools("bwrap", "slirp4netns", "busybox", "setpriv") || whyNoLan() !== undefined;
const PRYING = readFileSync(join(import.meta.dir, "prying_service.ts"), "utf8");
/** The addresses of the two nodes and of a third host, which count as the internet. Each has one in 10.42.0.0/24 too. */
const PUBLIC = ["198.51.100.1", "198.51.100.2", "198.51.100.3"] as const;
const GATEWAY_PORT = 8080;
const DECOY =
  `Bun.serve({ port: 7000, hostname: "0.0.0.0", fetch: () => new Response("decoy") }); console.log("ready")`;
/** Gives a normal user a device for slirp4netns, in the mount namespace of `ip netns exec`. */
const WITH_TUN = ["sh", "-ec", 'mount -t tmpfs none /dev/net; mknod -m 666 /dev/net/tun c 10 200; exec "$@"', "sh"];
const probe = (host: string): string => `busybox wget -qO- http://${host}:7000`;
/** A script that prints "decoy" and succeeds only in a confined network. */
const ONLY_INTERNET = [
  probe(PUBLIC[2]),
  ...[PUBLIC[0], PUBLIC[1], "10.42.0.3", "127.0.0.1"].map((host) => `! ${probe(host)}`),
].join(" && ");
const words = (text: string): string[] => text.split(" ");

setDefaultTimeout(3 * MINUTE);

describe.skipIf(isSkipped)("the code of a limited key", () => {
  const cleanup = new AsyncDisposableStack();
  /** The agent of `vps` is root, and that of `attic` a normal user. */
  let vps: ClusterNode, attic: ClusterNode, laptop: CommandMachine, ssh: SshServer;

  const cell = (who: string, line: string, ...more: string[]): Promise<Finished> =>
    laptop.cell(["--remote", who, ...words(line), ...more], { env: ssh.env, stdin: "typed" });

  async function ok(who: string, line: string, ...more: string[]): Promise<string> {
    const { exit, stdout, stderr } = await cell(who, line, ...more);
    expect(exit, `${line}: ${stderr}`).toBe(0);
    return stdout;
  }

  const call = <T = string>(service: string, method: string, args: object = {}): Promise<T> =>
    vps.call<T>(service, method, ...Object.entries(args).map(([name, value]) => `${name}:=${JSON.stringify(value)}`));
  const sh = (service: string, script: string): Promise<string> => call(service, "sh", { script });
  const heard = async (service: string): Promise<string[]> => (await call<string[]>(service, "events")).sort();

  function write(path: string, node: string, settings = "", source = PRYING): void {
    laptop.write(`${path}/cell.toml`, `[cell]\n${settings}\n[cell.cluster]\nwhere = ["node=${node}"]\n`);
    if (source !== "") laptop.write(`${path}/${path.split("/").at(-1)}.ts`, source);
  }

  async function refusal(settings: string): Promise<string> {
    write("shop/greedy", "vps", settings, "export const ping = (): number => 1;");
    const { exit, stderr } = await cell("ann", "deploy shop/greedy");
    expect(exit).not.toBe(0);
    return stderr;
  }

  beforeAll(async () => {
    const { hosts } = cleanup.use(new Lan(3));
    const inside = hosts.map(({ command }) => command.slice(0, -1));
    for (const [index, enter] of inside.entries()) {
      ip("-n", enter.at(-1)!, "address", "add", `${PUBLIC[index]}/24`, "dev", "eth0");
      const decoy = new Running([...enter, process.execPath, "-e", DECOY], {
        cwd: "/",
        env: { PATH: process.env["PATH"]! },
      });
      cleanup.defer(() => decoy.kill());
      await decoy.until(() => decoy.stdout.includes("ready"), "the decoy");
    }
    const user = asNormalUser(cleanup).host!;
    const cluster = cleanup.use(TestCluster.ofHomes({
      vps: { host: hosts[0]!, network: [`addresses = ["${PUBLIC[0]}"]`] },
      attic: {
        host: { ...user, command: [...inside[1]!, ...WITH_TUN, ...user.command] },
        network: [`addresses = ["${PUBLIC[1]}"]`],
      },
    }));
    await cluster.form();
    [vps, attic] = cluster.nodes as [ClusterNode, ClusterNode];
    laptop = cleanup.use(new CommandMachine());
    const namespaces = `--net=/run/netns/${inside[0]!.at(-1)}`;
    const server = { cell: vps.command.slice(-1), env: { CELL_HOME: vps.home }, namespaces, asksCell: true };
    ssh = cleanup.use(new SshServer(server));
    await vps.ok(["access", "add", "ann", "--key", ssh.newKey("ann"), ...words("--app shop --app spy --can deploy")]);
    await vps.ok(["access", "add", "ci", "--key", ssh.newKey("ci"), ...words("--app shop --can deploy --stage pr-*")]);
    await vps.ok(words("deploy consensus --observe=0s"));
    await vps.ok(words(`deploy gateway --observe=0s --no-tokens --http=${GATEWAY_PORT} --consul=false --dns=false`));

    const site = 'export default { fetch: () => new Response("site") };';
    laptop.write("bank/cell.toml", '[app]\nname = "bank"\n');
    write("bank/ledger", "vps", 'secrets = ["PIN"]');
    write("bank/vault", "attic");
    write("bank/rates", "attic", '[cell.access]\nallow = ["cell", "spy", "mo*", "auditor"]');
    write("bank/teller", "vps", '[cell.http]\nhosts = ["bank.test", "*.bank.test"]', site);
    write("bank/control", "vps", '[cell.capsid]\nsandbox = "off"');
    await vps.ok(words("secret set ledger PIN --new"), { stdin: "decoy-pin" });
    await ok("vps", "deploy bank --observe=0s");
    await sh("ledger", "echo decoy-data >accounts");
    await call("ledger", "log", { text: "decoy-log" });
    await vps.ok(words("kv put bank/pin decoy-key"));

    laptop.write("shop/cell.toml", '[app]\nname = "shop"\nshared = ["mole", "ledger"]\n');
    write("shop/spy", "vps");
    write("shop/mole", "attic");
    await ok("ann", "deploy shop --observe=0s");
  });
  afterAll(() => cleanup.disposeAsync());

  test("reads no data, secret, log or key, and does not manage the node", async () => {
    const attempts = [
      `grep decoy-data ${vps.home}/data/ledger/accounts`,
      "cat /proc/[0-9]*/environ 2>/dev/null | grep -q 'PIN=decoy-pi[n]'",
      `grep decoy-log ${vps.home}/logs/ledger@*`,
      ...["identity.pem", "seal.key", "cluster.json", "local.key"].map((key) => `test -r ${vps.home}/keys/${key}`),
      `test -r ${vps.home}/state.db`,
      '"$0" logs ledger | grep decoy-log',
      '"$0" exec ledger -- printenv PIN',
    ];
    for (const script of attempts) {
      expect(await sh("control", script), script).toStartWith("ok");
      expect(await sh("spy", script), script).toStartWith("failed");
    }
  });

  test("reaches the internet, but no loopback, node or private network", async () => {
    const closed = ["127.0.0.1", PUBLIC[0], PUBLIC[1], "10.42.0.1", "10.42.0.2", "10.42.0.3"];
    for (const host of closed) expect(await call("control", "get", { url: `http://${host}:7000` })).toBe("decoy");
    const [{ endpoints }] = await vps.discover("vault") as [CatalogInstance];
    const port = Number(endpoints.find((one) => one.startsWith("tls:"))!.split(":").at(-1));
    expect(await call<boolean>("control", "connects", { hostname: PUBLIC[1], port })).toBe(true);
    for (const service of ["spy", "mole"]) {
      expect(await call(service, "get", { url: `http://${PUBLIC[2]}:7000` })).toBe("decoy");
      for (const host of [...closed, "10.0.2.2"]) {
        expect(await call(service, "get", { url: `http://${host}:7000` }), host).toBe("unreachable");
      }
      expect(await call<boolean>(service, "connects", { hostname: PUBLIC[1], port })).toBe(false);
    }
  });

  test("calls its own application and what names it, on this node and on another", async () => {
    const calls = async (from: string, to: string): Promise<string> => await sh(from, `"$0" call ${to} events`);
    for (const to of ["ledger", "vault", "control"]) {
      expect(await calls("control", to)).toStartWith("ok");
      for (const from of ["spy", "mole"]) expect(await calls(from, to)).toContain(`${from} is confined to shop`);
    }
    expect(await calls("spy", "mole")).toStartWith("ok");
    expect(await calls("mole", "spy")).toStartWith("ok");
    expect(await calls("spy", "rates")).toStartWith("ok");
    expect(await calls("mole", "rates")).toContain("mole is confined to shop");
    expect(await sh("spy", '"$0" call gateway status')).toContain("spy is confined to shop");
    expect(await sh("spy", 'ulimit -m 1000000; "$0" call ledger events')).toStartWith("failed");
  });

  test("hears and sends only the events of its application, and of what names it", async () => {
    await call("ledger", "publishLater", { text: "ledger later", key: "one" });
    await call("mole", "publishLater", { text: "mole later", key: "one" });
    for (const from of ["ledger", "rates", "spy", "mole"]) await call(from, "publish", { text: from });
    const expected = {
      vault: ["ledger", "ledger later", "rates"],
      rates: ["ledger", "ledger later", "rates", "spy"],
      spy: ["mole", "mole later", "rates", "spy"],
      mole: ["mole", "mole later", "spy"],
    };
    for (const [service, texts] of Object.entries(expected)) {
      await until(async () => (await heard(service)).length >= texts.length, `the events of ${service}`);
    }
    for (const [service, texts] of Object.entries(expected)) expect(await heard(service), service).toEqual(texts);
  });

  test("uses the store's keys of its application, and those of a rule that names it", async () => {
    for (const line of ["get bank/pin", "ls", "put bank/new 1"]) {
      expect(await sh("vault", `"$0" kv ${line.replace("ls", "ls bank/")}`)).toStartWith("ok");
      for (const from of ["spy", "mole"]) expect(await sh(from, `"$0" kv ${line}`)).toContain("is confined to shop");
    }
    expect(await sh("spy", '"$0" kv put shop/color blue')).toStartWith("ok");
    expect(await sh("mole", '"$0" kv get shop/color')).toBe("ok: blue");
    for (
      const rule of [
        "prefix= caller=cell access=admin",
        "prefix= caller=* access=admin",
        "prefix=bank/ caller=spy access=read",
      ]
    ) {
      await vps.ok(words(`call consensus set_rule ${rule}`));
    }
    expect(await sh("spy", '"$0" kv get bank/pin')).toBe("ok: decoy-key");
    expect(await sh("spy", '"$0" kv put bank/pin mine')).toStartWith("failed");
    expect(await sh("mole", '"$0" kv get bank/pin')).toContain("is confined to shop");
    expect(await sh("mole", '"$0" call consensus set_rule prefix=bank/ caller=mole access=read')).toContain(
      "is confined",
    );
  });

  test("a stage reaches nothing of production, whatever its cell.toml shares", async () => {
    await ok("ci", "deploy shop/spy --stage pr-1 --observe=0s");
    for (const to of ["mole", "ledger"]) {
      expect(await sh("spy--pr-1", `"$0" call ${to} events`)).toContain("is confined to shop/pr-1");
    }
    expect(await sh("spy--pr-1", '"$0" kv put shop/size 1')).toStartWith("ok");
    expect(await sh("spy--pr-1", '"$0" kv get shop/color')).not.toContain("blue");
    expect(await sh("spy--pr-1", '"$0" kv put bank/size 1')).toContain("is confined to shop/pr-1");
    expect(await sh("spy--pr-1", `test -d ${vps.home}/data/spy`)).toStartWith("failed");
  });

  test.each([
    ['[cell.capsid]\nsandbox = "off"', 'cannot have sandbox = "off"'],
    ['[cell.capsid]\nsandbox = "landlock"', 'cannot have sandbox = "landlock"'],
    ['[cell.capsid]\nread = ["/srv"]', "cannot have a path of the machine"],
    ['[cell.http]\nhosts = ["bank.test"]\npath = "/login"', "would take requests"],
    ['[cell.http]\nhosts = ["www.bank.test"]', "would take requests"],
    ['[cell.http]\nhosts = ["teller.localhost"]', "would take requests"],
    ['[cell.http]\nhosts = ["*.test"]', "would get a certificate for a host"],
  ])("a deploy with %j is refused", async (settings, why) => {
    expect(await refusal(settings)).toContain(why);
  });

  test("runs an image of the nodes only after it has sent that itself", async () => {
    busyboxImage(join(laptop.folder, "crate-image"));
    write("shop/crate", "attic", 'image = "oci:../../crate-image"\ncommand = ["sleep", "1d"]', "");
    await ok("vps", "deploy shop/crate --observe=0s");
    const [release] = (await vps.ask<KeptService>("kept", "crate")).releases;
    await ok("vps", "rm crate");
    using session = new RawSession(ssh, "ann");
    const keeping = session.agent().call("keep", [{ service: "crate", package: release!.package, mode: "deploy" }]);
    await expect(keeping).rejects.toThrow("this key has not sent, built or pulled the image");
    await ok("ann", "deploy shop/crate --observe=0s");
    await ok("ann", "rm crate");
  });

  test("commands, before_release and images have the same network, and sites, uses and data work", async () => {
    for (const line of ["exec spy", "exec mole", "exec spy --inside", "exec mole --inside"]) {
      expect(await ok("ann", `${line} -- sh -c`, ONLY_INTERNET), line).toBe("decoy");
    }
    busyboxImage(join(laptop.folder, "image"));
    write(
      "shop/box",
      "attic",
      'image = "oci:../../image"\ncommand = ["sh", "-c", "mkdir /tmp/w; echo boxed >/tmp/w/index.html; httpd -f -p 80 -h /tmp/w"]\n[cell.tcp]',
      "",
    );
    await ok("ann", "deploy shop/box --observe=0s");
    expect(await ok("ann", "exec box -- sh -c", ONLY_INTERNET.replaceAll("busybox ", ""))).toBe("decoy");
    const settings = `uses = ["box"]\nbefore_release = ${JSON.stringify(["sh", "-c", ONLY_INTERNET])}\n` +
      '[cell.http]\nhosts = ["shop.test"]\n[cell.data]\ncopies = 1';
    const source = `const box = "http://" + process.env["BOX_HOST"] + ":" + process.env["BOX_PORT"];
      export default { fetch: async () => new Response(await (await fetch(box)).text()) };`;
    write("shop/front", "vps", settings, source);
    await ok("ann", "deploy shop/front --observe=0s");
    const visit = `busybox wget -qO- --header 'Host: shop.test' http://127.0.0.1:${GATEWAY_PORT}`;
    expect(await sh("control", visit)).toBe("ok: boxed");
  });

  test.skipIf(lacksTools("buildah", "crun"))("a build on a node has that network too", async () => {
    const run = JSON.stringify(["/bin/busybox", "sh", "-c", ONLY_INTERNET]);
    write("shop/built", "vps", 'image = "dockerfile:Dockerfile"\ncommand = ["busybox", "sleep", "1d"]', "");
    laptop.write("shop/built/Dockerfile", `FROM scratch\nCOPY busybox /bin/busybox\nRUN ${run}\n`);
    copyFileSync(Bun.which("busybox")!, join(laptop.folder, "shop/built/busybox"));
    for (const name of ["docker", "podman"]) chmodSync(laptop.write(`bin/${name}`, "#!/bin/sh\nexit 1"), 0o755);
    const env = { PATH: `${join(laptop.folder, "bin")}:${ssh.env.PATH}` };
    const deploy = (who: string): Promise<Finished> =>
      laptop.cell(words(`deploy shop/built --observe=0s --remote ${who}`), { env });
    expect(await deploy("vps")).toMatchObject({ exit: 1, stderr: expect.stringContaining("decoydecoy") });
    const { exit, stderr } = await deploy("ann");
    expect(exit, stderr).toBe(0);
  });

  test("a workflow with copies calls across nodes", async () => {
    const source = `import { method, step } from "cell";
      import { get } from "cell:mole";
      export const order = method({ shardBy: "id", workflow: true }, async (id: string) =>
        id + await step("ask", () => get("http://${PUBLIC[2]}:7000")));
      export const { result } = order;`;
    laptop.write("shop/flow/cell.toml", "[cell.data]\ncopies = 2\n");
    laptop.write("shop/flow/flow.ts", source);
    await ok("ann", "deploy shop/flow --observe=0s");
    await ok("ann", "call flow order a");
    expect(await ok("ann", "call flow result a")).toBe('"adecoy"\n');
  });

  test("stays confined when an admin changes it", async () => {
    const changes = [
      "secret set spy A",
      "restart spy",
      "scale spy 2",
      "deploy shop/spy --observe=0s --env B=1",
      "rollback spy",
    ];
    for (const line of [...changes, "restart nucleus"]) {
      await ok("vps", line);
      expect(await sh("spy", '"$0" call ledger events'), line).toContain("spy is confined to shop");
      expect(await call("spy", "get", { url: "http://127.0.0.1:7000" }), line).toBe("unreachable");
    }
  });

  test("runs no code in a release of an admin", async () => {
    write("shop/old", "vps", '[cell.capsid]\nsandbox = "off"');
    await ok("vps", "deploy shop/old --observe=0s");
    for (const line of ["exec old -- true", "secret set old LD_PRELOAD --new"]) {
      expect((await cell("ann", line)).stderr).toContain("is not confined");
    }
    write("shop/old", "vps");
    await ok("ann", "deploy shop/old --observe=0s --env B=1");
    await ok("ann", "rollback old");
    expect(await sh("old", '"$0" call ledger events')).toContain("old is confined to shop");
  });

  test("a failed deploy brings an admin's release back confined, and no data is written before", async () => {
    write("shop/kept", "vps", '[cell.capsid]\nsandbox = "off"\n[cell.data]\ncopies = 1');
    await ok("vps", "deploy shop/kept --observe=0s");
    using session = new RawSession(ssh, "ann");
    const writes = { pushData: [async function* () {}()], restoreData: [], restoreKey: ['"key"'] };
    for (const [method, args] of Object.entries(writes)) {
      const answers = Array.fromAsync(session.agent().stream(method, ["kept", ...args]));
      expect(await answers.catch(String), method).toContain("is not confined");
    }
    const failing = `${PRYING}\nif (process.env["FAILS"]) throw new Error("fails on purpose");`;
    write("shop/kept", "vps", "[cell.data]\ncopies = 1", failing);
    expect((await cell("ann", "deploy shop/kept --observe=0s --env FAILS=1")).stderr).toContain("fails on purpose");
    expect(await sh("kept", '"$0" call ledger events')).toContain("kept is confined to shop");
  });

  test("waiting secrets and left files confine an admin's release, until an admin removes it", async () => {
    const deployed = async (): Promise<string> => {
      await ok("vps", "deploy shop/heir --observe=0s");
      return await sh("heir", '"$0" call ledger events');
    };
    write("shop/heir", "vps");
    await ok("ann", "secret set heir A --new");
    expect(await deployed()).toContain("heir is confined to shop");
    await ok("ann", "rm heir --yes");
    expect(await deployed()).toContain("heir is confined to shop");
    await ok("vps", "rm heir --yes");
    expect(await deployed()).toStartWith("ok");
  });

  test("takes no free name that another application admits", async () => {
    write("shop/auditor", "vps");
    const { exit, stderr } = await cell("ann", "deploy shop/auditor --observe=0s");
    rmSync(join(laptop.folder, "shop/auditor"), { recursive: true });
    expect(stderr).toContain("another application refers to this name");
    expect(exit).toBe(5);
  });

  test("an admin's secret ends a reservation", async () => {
    using session = new RawSession(ssh, "ann");
    const agent = session.agent();
    await agent.call("beginAppStep", ["shop", 0, ["billing"]]);
    await agent.call("setSecrets", ["invoices", [{ name: "A", value: "1" }]]);
    await agent.call("setWaitingApp", ["invoices", "shop"]);
    for (const service of ["billing", "invoices"]) {
      await ok("vps", `secret set ${service} TOKEN --new`);
      expect(await agent.call("secrets", [service]).catch(({ code }) => code)).toBe("PERMISSION_DENIED");
    }
  });

  test("a rollback takes no part of a host that another application has by now", async () => {
    const site = 'export default { fetch: () => new Response("site") };';
    for (const host of ["given.test", "own.test"]) {
      write("shop/stall", "vps", `[cell.http]\nhosts = ["${host}"]\npath = "/login"`, site);
      await ok("ann", "deploy shop/stall --observe=0s --force");
    }
    write("bank/branch", "vps", '[cell.http]\nhosts = ["given.test"]', site);
    await ok("vps", "deploy bank/branch --observe=0s");
    expect((await cell("ann", "rollback stall --yes")).stderr).toContain("would take requests");
  });

  test("shares its application's cap", async () => {
    const caps = 'caps = { shop = { memory = "200MB" } }';
    attic.configure({ node: [caps], network: [`addresses = ["${PUBLIC[1]}"]`] });
    const { exit, stderr } = await cell(
      "ann",
      "exec mole -- sh -c",
      "head -c 400m /dev/zero | sort >/dev/null; sleep 60",
    );
    expect(exit).not.toBe(0);
    expect(stderr).toMatch(/the cap of its application|lack of memory/);
  });
});

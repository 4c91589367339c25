/** The files that a service sees, and the settings that are refused. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  renameSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { storedSandboxes } from "../../../lib/host/sandbox/mod.ts";
import { until } from "../../harness/mod.ts";
import { Load, NodeMachine } from "../harness/mod.ts";
import { deployStored } from "./deploy_stored.ts";
import { lacksLevel } from "./skip_unsupported_levels.ts";
import { tenant } from "./tenant_service.ts";

/** The file that /etc/localtime links to directly; empty if it is no such link. */
function resolvedZone(): string {
  const isLink = existsSync("/etc/localtime") && lstatSync("/etc/localtime").isSymbolicLink();
  return isLink && readlinkSync("/etc/localtime").includes("usr/") ? realpathSync("/etc/localtime") : "";
}

describe.skipIf(lacksLevel("bubblewrap"))("with bubblewrap", () => {
  let machine: NodeMachine;
  const sh = (service: string, lines: string) => machine.call<string>(service, "sh", lines);
  const at = (path: string): string => join(machine.folder, path);

  beforeAll(async () => {
    machine = await NodeMachine.up();
    for (const path of ["diary", "photos/cat", "out/.keep", "disk/secret"]) machine.write(path, path);
    // The data of a neighbour that was moved to another disk.
    mkdirSync(at("home/data"), { recursive: true, mode: 0o700 });
    symlinkSync(at("disk"), at("home/data/neighbour"));
    await deployStored(machine, tenant(machine, "plain")[1]!, { TOKEN: "hunter2" });
    await machine.ok(tenant(machine, "own", [`read = ["${at("photos")}"]`, `write = ["${at("out")}"]`]));
  });
  afterAll(() => machine[Symbol.asyncDispose]());

  test("a package of an earlier release without settings sees the machine, but of the home only its own", async () => {
    expect(await sh("plain", `cat ${at("diary")} && touch ${at("new")}`)).toBe("diary");
    expect(existsSync(at("new"))).toBe(true);
    expect(await sh("plain", "cd $CELL_HOME; echo * keys/* data/* logs/*")).toBe(
      "data keys logs node.toml packages run keys/local.key data/plain logs/plain@1.log logs/plain@1.log.1",
    );
    expect(await sh("plain", `cat ${at("disk/secret")}`)).toContain("No such file");
  });

  test.skipIf(process.geteuid?.() !== 0)("such a service of root gives files away", async () => {
    expect(await sh("plain", `touch ${at("given")} && chown 65534 ${at("given")}`)).toBe("");
    expect(statSync(at("given")).uid).toBe(65534);
  });

  test("with settings it sees its paths, each as it was asked for, and nothing else of its owner's", async () => {
    expect(await sh("own", `cat ${at("photos/cat")} && touch ${at("out/new")} /tmp/new ~/new`)).toBe("photos/cat");
    expect([at("out/new"), at("home/data/own/new")].map(existsSync)).toEqual([true, true]);
    expect(await sh("own", `touch ${at("photos/new")}`)).toContain("Read-only");
    expect(await sh("own", `cat ${at("diary")}`)).toContain("No such file");
    expect(await sh("own", "ls $CELL_HOME/packages | wc -l")).toBe("1");
  });

  test("it has the agent's copy of /etc/hosts", async () => {
    expect(await sh("own", "stat -c %i /etc/hosts")).toBe(String(statSync(at("home/cache/resolver/hosts")).ino));
  });

  test("the agent renews that copy again and again while the service rests", async () => {
    const copy = at("home/cache/resolver/hosts");
    const original = readFileSync("/etc/hosts", "utf8");
    for (const outdated of ["# outdated\n", "# outdated again\n"]) {
      writeFileSync(copy, outdated);
      await until(() => readFileSync(copy, "utf8") === original, "a renewed copy of /etc/hosts");
    }
    expect(await sh("own", "cat /etc/hosts")).toBe(original.trim());
  });

  test.skipIf(!resolvedZone().startsWith("/usr/"))("its time zone has the machine's name", async () => {
    expect(await sh("own", "readlink -f /etc/localtime")).toBe(resolvedZone());
  });

  test("the log says how to open what the sandbox has closed", async () => {
    expect((await machine.cell(["call", "own", "read", at("diary")])).stderr).toContain("ENOENT");
    expect((await machine.ok(["logs", "own"])).stdout).toContain(`read = ["${at("diary")}"]`);
  });

  test("the variables of a service reach neither the command line nor the environment of bubblewrap", async () => {
    const { launcher } = storedSandboxes().find(({ plan }) => plan.instance === "plain@1")!;
    for (const file of ["cmdline", "environ"]) {
      expect(readFileSync(`/proc/${launcher.pid}/${file}`, "utf8")).not.toContain("hunter2");
    }
    expect(await sh("plain", "echo $TOKEN")).toBe("hunter2");
  });

  test("each release reads its own files while a newer one runs beside it", async () => {
    machine.write("site/cell.toml", '[cell]\nfiles = ["page.txt"]\n[cell.capsid]\n');
    machine.write("site/page.txt", "old");
    await machine.ok(tenant(machine, "site"));
    await using load = await Load.start("site", { method: "read", args: ["page.txt"] });
    machine.write("site/page.txt", "new");
    await machine.ok([...tenant(machine, "site"), "--observe", "500ms"]);
    await load.more(10);
    expect([load.failures, [...load.results.keys()]]).toEqual([[], ["old", "new"]]);
  });

  test("a path that is missing or opens the home is refused at deploy, with its line", async () => {
    symlinkSync(at("home/keys"), at("innocent"));
    const paths = { missing: "does not exist", home: "belongs to", innocent: "belongs to", "": "holds the cell home" };
    await Promise.all(
      Object.entries(paths).map(async ([path, why], index) => {
        const { exit, stderr } = await machine.cell(tenant(machine, `wrong${index}`, [`read = ["${at(path)}"]`]));
        expect(exit).not.toBe(0);
        expect(stderr).toMatch(new RegExp(`cell\\.toml:2: .*${why}.*(Create it|for example read = )`));
      }),
    );
  });

  test("a link inside of another path leads to its target", async () => {
    machine.write("far/sub/dog", "dog");
    mkdirSync(at("app"));
    symlinkSync(at("far"), at("app/absolute"));
    symlinkSync("../out", at("app/relative"));
    const paths = [`read = ["${at("app")}", "${at("app/absolute/sub")}"]`, `write = ["${at("app/relative")}"]`];
    await machine.ok(tenant(machine, "linked", paths));
    expect(await sh("linked", `cd ${at("app")}; cat absolute/sub/dog; touch relative/made`)).toBe("dog");
    expect(existsSync(at("out/made"))).toBe(true);
  });

  test("a path that has become a link to the keys keeps the next instance from starting", async () => {
    renameSync(at("photos"), at("photos.old"));
    symlinkSync(at("home/keys"), at("photos"));
    expect((await machine.cell(["restart", "own"])).stderr).toContain("belongs to the cell home");
  });
});

test.skipIf(lacksLevel("landlock"))(
  "a bubblewrap that is installed and fails is passed over, unless it is required",
  async () => {
    await using machine = new NodeMachine();
    const broken = machine.write(
      "bin/bwrap",
      '#!/bin/sh\necho "bwrap: setting up uid map: Permission denied" >&2; exit 1',
    );
    chmodSync(broken, 0o755);
    await machine.ok(["up"], { env: { PATH: `${dirname(broken)}:${process.env["PATH"]}` } });
    await machine.ok(tenant(machine, "plain"));
    expect(storedSandboxes().map(({ plan }) => plan.level)).toEqual(["landlock"]);
    await machine.ok(tenant(machine, "own", []));
    const note = await machine.call<string>("own", "sh", "echo private > $TMPDIR/note && echo $TMPDIR/note");
    expect(await machine.call<string>("plain", "sh", `cat ${note}`)).toContain("Permission denied");
    const { exit, stderr } = await machine.cell(tenant(machine, "strict", ['sandbox = "required"']));
    expect(exit).not.toBe(0);
    expect(stderr).toContain("needs bubblewrap, but bubblewrap fails here (bwrap: setting up uid map");
  },
);

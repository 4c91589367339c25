/** Dockerfiles that a node builds, under an agent of root and of a normal user. Each agent has a network of its own. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { chmodSync, chownSync, copyFileSync, existsSync, readdirSync, readFileSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools, skipsWithout } from "../../lib/base/testing/mod.ts";
import { canMount } from "../../lib/host/sys/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";
import { run } from "../harness/install_tool.ts";
import { type Finished, Running, until } from "../harness/mod.ts";
import { busyboxImage } from "./kit/mod.ts";

const isSkipped = lacksTools("bwrap", "busybox", "slirp4netns", "ip", "buildah", "crun", "docker-registry", "skopeo") ||
  (!canMount() && skipsWithout("root that may mount"));
const NOBODY = 65534;
const ADDRESS = "192.0.2.1";
const REGISTRY = `${ADDRESS}:5000`;
const LOGIN = "ann:open-sesame";
/** As Fly's and Rails's generators write them: two stages, `--link`, another user and a health check. */
const SITE = `FROM base AS tools
RUN head -c 8 /dev/urandom | md5sum >/stamp
FROM base
ARG GREETING=hello
COPY --link --from=tools /stamp /www/stamp
COPY --chown=app:app . /www
USER app
RUN test "$(id -u) $(stat -c %u /www/index.html)" = "999 999" && echo $GREETING >/tmp/greeting
HEALTHCHECK CMD test -e /www/stamp
EXPOSE 8080
CMD ["httpd", "-f", "-p", "8080", "-h", "/www"]
`;

setDefaultTimeout(2 * MINUTE);

describe.skipIf(isSkipped).each([0, NOBODY])("with an agent of user %d", (uid) => {
  const cleanup = new AsyncDisposableStack();
  let machine: NodeMachine;
  const at = (name: string): string => join(machine.folder, name);
  /** The laptop has the clients of docker and podman, but no engine. */
  const asUser = (): string[] => [
    ...["env", `PATH=${at("bin")}:${process.env["PATH"]}`],
    ...["setpriv", `--reuid=${uid}`, `--regid=${uid}`, "--clear-groups", at("cell")],
  ];
  const cell = (...args: string[]): Promise<Finished> => machine.cell(args, { command: asUser() });
  const ok = (...args: string[]): Promise<Finished> => machine.ok(args, { command: asUser() });
  const sh = async (service: string, script: string): Promise<string> =>
    (await ok("exec", service, "--", "sh", "-ec", script)).stdout;
  const setSecret = (service: string, name: string, stdin: string): Promise<unknown> =>
    machine.ok(["secret", "set", service, name, "--new"], { command: asUser(), stdin });
  /** Writes a service whose Dockerfile has these lines, and gives it the registry's login. */
  const source = async (name: string, ...lines: string[]): Promise<string> => {
    machine.write(`${name}/Dockerfile`, ["FROM base", ...lines].join("\n"));
    machine.write(`${name}/cell.toml`, '[cell]\nimage = "dockerfile:Dockerfile"\n[cell.http]');
    await setSecret(name, "CELL_REGISTRY_LOGIN", `${LOGIN}@${REGISTRY}`);
    return at(name);
  };
  const caches = (): string => join(machine.home, "images/v1/builds");

  beforeAll(async () => {
    machine = cleanup.use(new NodeMachine());
    copyFileSync(machine.binary, at("cell"));
    for (const name of ["docker", "podman"]) chmodSync(machine.write(`bin/${name}`, "#!/bin/sh\nexit 1"), 0o755);
    machine.write("ids", `${NOBODY}:200000:65536\n`);
    machine.write("mirror/hub.conf", `[[registry]]\nprefix = "docker.io"\nlocation = "${REGISTRY}"\ninsecure = true`);
    machine.write("htpasswd", `ann:${await Bun.password.hash("open-sesame", { algorithm: "bcrypt", cost: 4 })}`);
    const auth = { htpasswd: { realm: "tests", path: "htpasswd" } };
    const storage = { filesystem: { rootdirectory: at("registry") } };
    machine.write("registry.yml", JSON.stringify({ version: "0.1", http: { addr: ":5000" }, storage, auth }));
    chownSync(machine.folder, uid, uid);
    const network = `mount --bind ids /etc/subuid; mount --bind ids /etc/subgid
      mount -t tmpfs none /dev/net; mknod -m 666 /dev/net/tun c 10 200
      mount --bind mirror /etc/containers/registries.conf.d
      ip link set lo up; ip address add ${ADDRESS}/32 dev lo; echo "pid $$."; exec docker-registry serve registry.yml`;
    const registry = new Running(["unshare", "-mn", "sh", "-ec", network], {
      cwd: machine.folder,
      env: { PATH: process.env["PATH"]! },
    });
    cleanup.defer(() => registry.kill());
    await registry.until(() => registry.stderr.includes("listening on"), "the registry");
    const enter = ["nsenter", "--net", "--mount", `--target=${/pid (\d+)\./.exec(registry.stdout)![1]}`];
    const push = ["skopeo", "--insecure-policy", "copy", "--dest-tls-verify=false", "--dest-creds", LOGIN];
    await run([...enter, ...push, `oci:${busyboxImage(at("base"))}:latest`, `docker://${REGISTRY}/library/base`], "/");
    await machine.ok(["up"], { command: [...enter, ...asUser()] });
    cleanup.defer(async () => void await cell("down"));
  });
  afterAll(() => cleanup.disposeAsync());

  test("an imported Dockerfile serves at its first deploy, with the login for its base", async () => {
    const files = { Dockerfile: SITE, "index.html": "one", ".env": "A=hidden", ".dockerignore": ".env\ncell.toml" };
    for (const [name, text] of Object.entries({ ...files, large: "x".repeat(3e6) })) {
      machine.write(`site/${name}`, text);
    }
    chownSync(at("site"), uid, uid);
    await ok("import", at("site"));
    expect((await cell("deploy", at("site"))).stderr).toMatch(/authentication required|unauthorized/);
    await setSecret("site", "CELL_REGISTRY_LOGIN", `${LOGIN}@${REGISTRY}`);
    expect((await ok("deploy", at("site"))).stderr).toContain("STEP 2/2: RUN head -c 8");
    expect(await sh("site", "wget -qO- 127.0.0.1:8080; cat /tmp/greeting; ls -A /www")).toBe(
      "onehello\n.dockerignore\nDockerfile\nindex.html\nlarge\nstamp\n",
    );
  });

  test("a deploy sends only the changed files, and finds every stage in the cache", async () => {
    const stamp = await sh("site", "cat /www/stamp");
    expect(JSON.parse((await ok("deploy", at("site"), "--json")).stdout)).toMatchObject({ action: "unchanged" });
    for (const text of ["two", "three"]) {
      machine.write("site/index.html", text);
      expect((await ok("deploy", at("site"))).stderr).toMatch(/sent [\d.]+ KiB of its files/);
      expect(await sh("site", "cat /www/index.html /www/stamp")).toBe(text + stamp);
    }
    // The base, the stamp and its copy, and the two last layers of the newest image.
    const layers = join(caches(), "site/work/storage/overlay-layers/layers.json");
    await until(() => JSON.parse(readFileSync(layers, "utf8")).length === 5, "the older layers to go");
  });

  test("the settings name the stage, the context and the arguments, and the image keeps its HEALTHCHECK", async () => {
    machine.write("site/docker/Dockerfile", `${SITE.replace("base\nARG", "base AS web\nARG")}FROM base\nRUN false`);
    const settings = 'image = "dockerfile:docker/Dockerfile:web"\nbuild_context = "."\nbuild_args = ["GREETING=a b"]';
    machine.write(
      "site/cell.toml",
      `[cell]\n${settings}\n[cell.http]\nport = 8080\n[cell.health]\ncommand = ["{healthcheck}"]`,
    );
    await ok("deploy", at("site"));
    expect(await sh("site", "cat /www/index.html /tmp/greeting")).toBe("threea b\n");
  });

  test("a build gets the secrets that it names, and no other", async () => {
    const ids = ["npm-token", "absent", "CELL_REGISTRY_LOGIN", "cell-backup-key"];
    const mounts = ids.map((id) => `--mount=type=secret,id=${id}`).join(" ");
    const folder = await source("secret", `RUN ${mounts} (env; cat /run/secrets/* /run/login.json) 2>&1 | tee /seen`);
    await setSecret("secret", "NPM_TOKEN", "is-named");
    await setSecret("secret", "OTHER", "is-hidden");
    await setSecret("secret", "CELL_BACKUP_KEY", "is-hidden, and long enough for a key");
    const { stderr } = await ok("deploy", folder);
    expect(stderr).toContain("the secret absent is not set: cell secret set secret ABSENT --new");
    expect(stderr).not.toContain("is-named");
    expect((await sh("secret", "cat /seen")).match(/is-(?:named|hidden)|sesame|auths/g)).toEqual(["is-named"]);
  });

  test("a change of a mounted file runs its step again, and no earlier one", async () => {
    const folder = await source(
      "mounts",
      "RUN --mount=source=lock,target=/lock head -c 8 /dev/urandom | md5sum >/stamp",
      "FROM base AS Tools-amd64\nCOPY tool /\nFROM Tools-amd64 AS tools-arm64\nFROM tools-$TARGETARCH AS chosen",
      "FROM base\nCOPY --from=0 /stamp /",
      "WORKDIR /app\nRUN --mount=source=code,target=code cat code >/seen",
      "RUN --mount=from=Chosen,source=/tool,target=/tool cat /tool >>/seen",
    );
    const stamps = new Set<string>();
    for (const [code, tool] of ["ab", "cb", "cd"]) {
      for (const [name, text] of Object.entries({ lock: "", code, tool })) machine.write(`mounts/${name}`, text!);
      expect((await ok("deploy", folder)).stderr).not.toContain("changed after the import");
      expect(await sh("mounts", "cat /seen")).toBe(`${code}${tool}`);
      stamps.add(await sh("mounts", "cat /stamp"));
    }
    expect(stamps.size).toBe(1);
  });

  test("an entrypoint that was saved on Windows is refused with that cause", async () => {
    const folder = await source("windows", 'COPY --chmod=755 start /\nENTRYPOINT ["/start"]');
    machine.write("windows/start", "#!/bin/sh\r\nhttpd -f\r\n");
    expect((await cell("deploy", folder)).stderr).toContain("/start has Windows line endings");
  });

  test("another user's Dockerfile is not built", async () => {
    const folder = await source("foreign");
    chownSync(join(folder, "Dockerfile"), 4711, 4711);
    expect((await cell("deploy", folder)).stderr).toContain("so its Dockerfile is not built");
  });

  test("a build reaches the network, but neither the machine's loopback nor its files", async () => {
    const reach = (host: string): string => `nc -w 2 ${host} 5000 </dev/null`;
    const folder = await source("walls", `RUN ${reach(ADDRESS)} && ! ${reach("127.0.0.1")} && ! ${reach("10.0.2.2")}`);
    await ok("deploy", folder);
    const attempts = {
      "ADD http://127.0.0.1:5000/ /page": "connection refused",
      [`FROM oci:${at("base")}:latest`]: /no such file|not exist/,
      [`RUN --mount=type=bind,source=../../..${at("ids")},target=/ids cat /ids`]: /no such file|not exist|outside/i,
    };
    for (const [line, reason] of Object.entries(attempts)) {
      machine.write("walls/Dockerfile", `FROM base\n${line}`);
      const { exit, stderr } = await cell("deploy", folder);
      expect([exit, stderr]).toEqual([1, expect.stringMatching(reason)]);
    }
    expect(await sh("walls", "wget -qO- 127.0.0.1")).toBe("hello");
  });

  test("a build yields to the services, streams its output, and ends with its deploy", async () => {
    const folder = await source(
      "slow",
      "RUN echo nice $(cut -d' ' -f19 /proc/self/stat) $(cat /proc/self/oom_score_adj); sleep 9876",
    );
    const deploy = machine.start(["deploy", folder], { command: asUser() });
    await deploy.until(() => deploy.stderr.includes("\nnice 19 1000\n"), "the build's output");
    await deploy.kill();
    const hasSleep = (pid: string): Promise<boolean> =>
      Bun.file(`/proc/${pid}/cmdline`).text().then((text) => text === "sleep\x009876\0", () => false);
    await until(async () => !(await Promise.all(readdirSync("/proc").map(hasSleep))).includes(true), "the build's end");
    machine.write("slow/Dockerfile", "FROM base");
    await ok("deploy", folder);
  });

  test("an idle cache is removed, with the files of its other users", async () => {
    utimesSync(join(caches(), "site/work"), 1, 1);
    await ok("rm", "slow", "--yes");
    await until(() => !existsSync(join(caches(), "site")), "the cache to go");
    expect(readdirSync(caches())).toContain("walls");
  });
});

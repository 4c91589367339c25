/** The inside of a container, under an agent of root and of a normal user. Each agent has a network of its own. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { chownSync, copyFileSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { PtyCommand } from "../../cmd/testing/pty_command.ts";
import { lacksTools, skipsWithout } from "../../lib/base/testing/mod.ts";
import { outboundProblem } from "../../lib/host/sandbox/mod.ts";
import { canMount } from "../../lib/host/sys/mod.ts";
import { type TarEntry, writeLayout } from "../../lib/image/testing/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";
import { type Finished, until } from "../harness/mod.ts";

const isSkipped = lacksTools("bwrap", "busybox", "slirp4netns", "ip", "setpriv") ||
  (!canMount() && skipsWithout("root that may mount"));
const MACHINE_ADDRESS = "192.0.2.1";
/** Like systemd-resolved, it listens on the machine's loopback. It knows one name. */
const RESOLVER = `await Bun.udpSocket({ hostname: "127.0.0.53", port: 53, socket: { data(socket, query, port, host) {
  const end = query.indexOf(0, 12) + 5;
  const isKnown = query.includes("\\x07machine\\x04home\\x04test\\0\\0\\x01");
  const record = isKnown ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, ${MACHINE_ADDRESS.split(".")}] : [];
  const header = [query[0], query[1], 0x81, 0x80, 0, 1, 0, Number(isKnown), 0, 0, 0, 0];
  socket.send(Buffer.from([...header, ...query.subarray(12, end), ...record]), port, host);
} } }); console.log("listening")`;
const ENTRYPOINT = `#!/bin/sh -e
chown 999:999 /data
echo "started as $(id -un)" >/dev/stdout
trap 'echo stopped >>/data/stops; exit' USR1
"$@" & wait $!`;

function writeImage(folder: string, outside: string): void {
  const link = (path: string, linkpath: string): TarEntry => ({ path, type: "SymbolicLink", linkpath });
  const layer = [
    { path: "bin/busybox", content: readFileSync(Bun.which("busybox")!) },
    link("bin/sh", "busybox"),
    link("away", outside),
    link("etc/hosts", `${outside}/hosts`),
    link("kernel", "/proc/sys"),
    { path: "enter", content: ENTRYPOINT },
    { path: "data/seed", content: "seeded\n" },
    { path: "www/cgi-bin/peer", content: "#!/bin/sh\necho; echo $REMOTE_ADDR $HOSTNAME" },
  ];
  const config = {
    Entrypoint: ["/enter"],
    Cmd: ["httpd", "-f", "-p", "0.0.0.0:80", "-h", "/www"],
    Env: ["OWN=image", "REPLACED=image"],
    ExposedPorts: { "80/tcp": {} },
    StopSignal: "SIGUSR1",
  };
  writeLayout(folder, { layers: [layer], config });
}

test.skipIf(isSkipped).each([6, 11])(
  "a home with room for %d files is called full, not unfit for images",
  async (files) => {
    await using machine = new NodeMachine();
    const script =
      `mkdir -p "$CELL_HOME" && mount -t tmpfs -o nr_inodes=${files},mode=700 full "$CELL_HOME" && exec "$@"`;
    const { stdout } = await machine.cell(["doctor"], {
      command: ["unshare", "-mn", "sh", "-c", script, "-", machine.binary],
    });
    expect(stdout).toMatch(/^warn +images +not checked/im);
  },
);

describe.skipIf(isSkipped).each([0, 4711])("with an agent of user %d", (uid) => {
  let machine: NodeMachine;
  const at = (name: string): string => join(machine.folder, name);
  const asUser = (): string[] => ["setpriv", `--reuid=${uid}`, `--regid=${uid}`, "--clear-groups", at("cell")];
  const cell = (...args: string[]): Promise<Finished> => machine.cell(args, { command: asUser() });
  const ok = async (...args: string[]): Promise<string> => (await machine.ok(args, { command: asUser() })).stdout;
  const sh = (service: string, script: string): Promise<string> => ok("exec", service, "--", "sh", "-ec", script);
  const source = (name: string, settings: string): string => {
    machine.write(`${name}/cell.toml`, `[cell]\nimage = "oci:../image"\n${settings}`);
    return at(name);
  };
  const inVolume = (service: string, name: string): string => join(machine.home, "data", service, "volumes/data", name);

  beforeAll(async () => {
    machine = new NodeMachine();
    writeImage(at("image"), at("outside"));
    copyFileSync(machine.binary, at("cell"));
    chownSync(machine.folder, uid, uid);
    machine.write("resolv.conf", "nameserver 127.0.0.53\nsearch home.test\n");
    const network = `mount --bind ${at("resolv.conf")} /etc/resolv.conf &&
      ip link set lo up && ip address add ${MACHINE_ADDRESS}/32 dev lo && exec "$@"`;
    await machine.ok(["up"], { command: ["unshare", "-mn", "sh", "-c", network, "-", ...asUser()] });
    machine.write("web/app/code", "packed\n");
    const settings = `volumes = ["/data", "/app/uploads"]
      mounts = { "/app" = "app", "/away/code" = "app/code" }
      workdir = "/app"
      uses = ["db"]
      before_release = ["sh", "-c", "echo migrated >>/data/seed"]
      [cell.http]`;
    await ok("deploy", source("web", settings), "-e", "REPLACED=service");
  });
  afterAll(async () => {
    await cell("down");
    await machine[Symbol.asyncDispose]();
  });

  test("a program has its settings, volumes and mounts, and nothing of the machine", async () => {
    expect(await sh("web", "id -u; echo $OWN $REPLACED $PORT $CELL_HOME; cat /data/seed code /away/code; : >uploads/a"))
      .toBe("1000\nimage service 80\nseeded\nmigrated\npacked\npacked\n");
    const refused = [
      "touch /app/new",
      "touch /away/code",
      `ls ${machine.home}`,
      "unshare -U true",
      "chmod 666 /dev/null",
    ];
    expect(await sh("web", refused.map((line) => `if ${line}; then echo ${line}; fi`).join("\n"))).toBe("");
    expect(await sh("web", "grep CapEff /proc/self/status; ls /proc/self/fd")).toMatch(/^CapEff:\t0+\n0\n1\n2\n3\n$/);
    expect(existsSync(at("outside"))).toBe(false);
    expect(await ok("logs", "web")).toContain("started as cell");
    const [worker] = JSON.parse(await ok("ps", "--json")) as { pid: number }[];
    expect(readFileSync(`/proc/${worker!.pid}/environ`, "utf8")).not.toContain("REPLACED");
    expect(await cell("exec", "web", "--", "absent")).toMatchObject({ exit: 127 });
  });

  test("uses leads to ports and sites by name, in any order of deploys, and not from loopback", async () => {
    const server = 'command = ["httpd", "-f", "-p", "{host}:{port}", "-h", "/www"]\nuses = ["web"]\n[cell.tcp]';
    expect((await cell("deploy", source("db", server))).stderr).toContain("web:80 cannot lead to web");
    await ok(
      "deploy",
      source("db", `${server}\nport = 5432\n[cell.env]\nURL = { template = "http://web:\${WEB_PORT}" }`),
    );
    expect(await sh("db", "echo $URL")).toBe("http://web:80\n");
    expect(await sh("db", "echo $WEB_PORT; wget -qO- http://web/cgi-bin/peer")).toBe("80\n10.0.2.100 web\n");
    // nc closes its direction at the end of its input.
    expect(await sh("db", "printf 'GET /cgi-bin/peer HTTP/1.1\\r\\nHost: web\\r\\n\\r\\n' | nc web 80")).toContain(
      "10.0.2.100 web",
    );
    expect(await sh("web", "until wget -qO- http://db:5432/cgi-bin/peer; do sleep 0.1; done")).toBe("10.0.2.100 db\n");
  });

  test("the name server knows the services of uses, also beside a program that has port 53", async () => {
    const lookUp = "nslookup -type=a db. 2>&1 | grep -A1 ^Name:";
    expect(await sh("web", lookUp)).toBe("Name:\tdb\nAddress: 127.0.1.1\n");
    const server = 'command = ["httpd", "-f", "-p", "53", "-h", "/www"]\nuses = ["db"]\n[cell.tcp]\nport = 53';
    await ok("deploy", source("names", server));
    expect(await sh("names", lookUp)).toBe("Name:\tdb\nAddress: 127.0.1.1\n");
  });

  test("a restart sends the image's stop signal, and keeps the files", async () => {
    expect(await sh("web", "echo shared >/www/note; wget -qO- http://127.0.0.1/note")).toBe("shared\n");
    await ok("restart", "web");
    expect(await sh("web", "cat /data/stops; ls /www; ls uploads")).toBe("stopped\ncgi-bin\nnote\na\n");
  });

  test("a scheduled run finds the files of the run before", async () => {
    const script = "cat /left >>/data/runs; echo left >/left; echo run >>/data/runs";
    const settings = `volumes = ["/data"]\ncron = "0 0 1 1 *"\ncommand = ["sh", "-c", "${script}"]`;
    await ok("deploy", source("job", settings));
    for (let run = 0; run < 2; run++) await ok("call", "job", "run");
    expect(readFileSync(inVolume("job", "runs"), "utf8")).toBe("run\nleft\nrun\n");
  });

  if (uid !== 0) return;

  test("Ctrl-C in a terminal ends the job, and not the shell", async () => {
    await using terminal = new PtyCommand(machine, ["exec", "web", "--", "sh"]);
    await terminal.shows("/app $");
    terminal.press("(echo $((6 * 7)); exec sleep 1000)\r");
    await terminal.shows("42");
    terminal.press("\x03");
    await terminal.shows("^C");
    terminal.press("exit 7\r");
    expect(await terminal.exited()).toBe(7);
  });

  test.skipIf(outboundProblem() !== undefined)(
    "an image reaches the network and its names, but not the machine's loopback",
    async () => {
      machine.write(
        "plain/cell.toml",
        `[cell]\ncommand = ["busybox", "httpd", "-f", "-p", "8099", "-h", "${at("web")}"]\n[cell.capsid]\nread = ["${
          at("web")
        }"]`,
      );
      await ok("deploy", at("plain"));
      await ok("deploy", source("closed", '[cell.http]\n[cell.capsid]\nnetwork = "cluster"'));
      const workers = JSON.parse(await ok("ps", "plain", "--json")) as { pid: number }[];
      await using resolver = Bun.spawn([
        "nsenter",
        "-n",
        "-t",
        String(workers[0]!.pid),
        process.execPath,
        "-e",
        RESOLVER,
      ]);
      await resolver.stdout.getReader().read();
      const reached = [MACHINE_ADDRESS, "machine.home.test", "machine"];
      const script = `for host in ${reached.join(" ")} 127.0.0.1 10.0.2.2 10.0.2.3; do
      if timeout 5 wget -qO /dev/null http://$host:8099/cell.toml; then echo $host; fi; done`;
      expect([await sh("web", script), await sh("closed", script)]).toEqual([`${reached.join("\n")}\n`, ""]);
    },
  );

  test("a server behind a shell gets the stop signal, and time to end", async () => {
    const server = "trap 'sleep 0.3; echo late >/data/stops; exit' USR1; httpd -f & wait";
    await ok(
      "deploy",
      source("shell", `volumes = ["/data"]\nentrypoint = ["sh", "-c", "(${server}); :"]\n[cell.http]`),
    );
    await ok("stop", "shell");
    await until(() => existsSync(inVolume("shell", "stops")), "the server's last write");
  });

  test.each([
    ['entrypoint = ["sh", "-c", "su cell -c true"]', 'write user = "root"'],
    ['volumes = ["/kernel"]', "/kernel is a link to /proc/sys"],
    ['entrypoint = ["absent"]', "absent was not found in the image"],
    ['entrypoint = ["sh", "-c", "tail /dev/zero"]\n[cell.tcp]\n[cell.capsid]\nmemory = "96MB"', "memory limit"],
  ])("a deploy with %j fails, and says why", async (settings, reason) => {
    expect(await cell("deploy", source("bad", settings)))
      .toMatchObject({ exit: 1, stderr: expect.stringContaining(reason) });
  });
});

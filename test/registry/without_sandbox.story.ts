import { expect, test } from "bun:test";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { GitServer } from "../../lib/registry/git/testing/mod.ts";
import { ClusterNode } from "../harness/mod.ts";
import { publish } from "./publish_service_fixture.ts";

/** Runs a command as on Raspberry Pi OS: no bubblewrap in the PATH, and a seccomp filter answers Landlock's calls with ENOSYS. */
const WITHOUT_SANDBOX = `
import ctypes, errno, os, struct, sys
LOAD_NUMBER, IF_EQUAL, RETURN, FAIL, ALLOW = 0x20, 0x15, 0x06, 0x50000, 0x7FFF0000
LANDLOCK_CREATE_RULESET, PR_SET_NO_NEW_PRIVS, PR_SET_SECCOMP, MODE_FILTER = 444, 38, 22, 2
steps = [LOAD_NUMBER, 0, 0, 0, IF_EQUAL, 0, 1, LANDLOCK_CREATE_RULESET, RETURN, 0, 0, FAIL | errno.ENOSYS, RETURN, 0, 0, ALLOW]
packed = ctypes.create_string_buffer(struct.pack("HBBI" * 4, *steps))
prctl = ctypes.CDLL(None).prctl
prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
prctl(PR_SET_SECCOMP, MODE_FILTER, struct.pack("HP", 4, ctypes.addressof(packed)), 0, 0)
os.execve(sys.argv[1], sys.argv[1:], {**os.environ, "PATH": "/nowhere"})
`;

test.skipIf(process.platform !== "linux" || lacksTools("git", "python3"))(
  "on a machine without a sandbox, an install and a deploy stop, and code that was installed before shows in health",
  async () => {
    await using server = new GitServer();
    await using author = new ClusterNode("author");
    await using reader = new ClusterNode("reader");
    const bare = { command: ["python3", "-c", WITHOUT_SANDBOX, reader.binary] };
    expect((await reader.cell(["doctor"], bare)).stdout).toMatch(/Landlock .*built without it.*\n.*use bubblewrap/);
    const mirror = server.create("mirror.git").url;
    const { authority } = await publish(
      author,
      { name: "guest", source: "export const one = (): number => 1;" },
      mirror,
    );
    await reader.ok(["up"], bare);
    await reader.ok(["registry", "trust", "alice", authority, "--mirror", mirror]);

    const refusal = { exit: 1, stderr: expect.stringMatching(/no working sandbox.*bubblewrap/) };
    expect(await reader.cell(["registry", "install", "guest"])).toMatchObject(refusal);
    await reader.ok(["down"]);
    await reader.ok(["up"]);
    await reader.ok(["registry", "install", "guest"]);
    await reader.ok(["down"]);
    await reader.ok(["up"], bare);
    const told = [expect.stringContaining("without a sandbox")];
    expect(await reader.json<object>(["health", "--json"])).toEqual({
      healthy: true,
      problems: told,
      findings: [expect.objectContaining({ code: "sandbox-missing", service: "guest" })],
    });
    expect((await reader.ok(["health"])).stderr).toContain("warn: guest is installed from elsewhere");

    reader.write("thumbs/node_modules/resizer/index.js", "exports.width = 64;");
    reader.write("thumbs/node_modules/resizer/package.json", '{"name":"resizer"}');
    reader.write("thumbs/cell.toml", '[cell]\nexternal = ["resizer"]\n');
    reader.write("thumbs/index.ts", 'import { width } from "resizer";\nexport const size = (): number => width;');
    for (const options of [[], ["--keep", "1"]]) {
      expect(await reader.cell(["deploy", "thumbs", ...options], bare)).toMatchObject(refusal);
    }
    reader.write("thumbs/cell.toml", '[cell]\nexternal = ["resizer"]\n[cell.capsid]\nsandbox = "off"\n');
    await reader.ok(["deploy", "thumbs", "--yes"], bare);
  },
);

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { lacksTools } from "../../../lib/base/testing/missing_tools.ts";
import { run } from "../../harness/install_tool.ts";
import { endingWithParent } from "../../harness/namespace_relay.ts";
import { Running } from "../../harness/running_process.ts";

/** The registry's only login. Repositories whose names start with "public/" can be pulled without it. */
export const REGISTRY_LOGIN = "ann:open-sesame";

/** Debian's docker-registry on loopback, with token login. Disposing switches it off, and may be repeated. */
export interface TestRegistry extends AsyncDisposable {
  /** Copies the image in an OCI folder to `name`, such as "shop/web:1". Returns its reference. */
  push(folder: string, name: string, skopeoOptions?: readonly string[]): Promise<string>;
  /** Changes a byte in the top layer of a pushed image. */
  corruptTopLayer(reference: string): Promise<void>;
}

/** Whether tests are skipped because `startRegistry` lacks a tool. */
export function lacksRegistry(): boolean {
  return lacksTools("docker-registry", "skopeo", "openssl", "setpriv");
}

/** Starts an empty registry, in the network namespace of the file `namespace` if that is given. */
export async function startRegistry(namespace?: string): Promise<TestRegistry> {
  await using starting = new AsyncDisposableStack();
  const folder = starting.adopt(mkdtempSync(join(tmpdir(), "cell-test-")), (path) => rmSync(path, { recursive: true }));
  const enter = namespace === undefined ? [] : ["nsenter", `--net=${namespace}`];
  const serve = async (command: string[], address: RegExp): Promise<string> => {
    const server = new Running(endingWithParent([...enter, ...command]), {
      cwd: folder,
      env: { PATH: process.env["PATH"] ?? "" },
    });
    starting.defer(() => server.kill());
    await server.until(() => address.test(server.stdout + server.stderr), "the server to listen");
    return address.exec(server.stdout + server.stderr)![1]!;
  };
  const newKey = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "key.pem"];
  await run(["openssl", "req", "-x509", ...newKey, "-subj", "/CN=tests", "-out", "cert.pem"], folder);
  const realm = await serve(
    [process.execPath, join(import.meta.dir, "token_server.ts"), REGISTRY_LOGIN],
    /^(http\S+)\n/,
  );
  const config = {
    version: "0.1",
    http: { addr: "127.0.0.1:0" },
    storage: { filesystem: { rootdirectory: folder } },
    auth: { token: { realm, service: "registry", issuer: "tests", rootcertbundle: "cert.pem" } },
  };
  writeFileSync(join(folder, "config.yml"), JSON.stringify(config));
  const host = await serve(["docker-registry", "serve", "config.yml"], /listening on ([\d.:]+)"/);
  const skopeo = (...args: string[]): Promise<string> =>
    run([...enter, "skopeo", "--insecure-policy", ...args], folder);
  const started = starting.move();
  return {
    async push(layout, name, options = []): Promise<string> {
      const login = ["--dest-tls-verify=false", "--dest-creds", REGISTRY_LOGIN];
      await skopeo("copy", "--all", ...login, ...options, `oci:${layout}:latest`, `docker://${host}/${name}`);
      return `${host}/${name}`;
    },
    async corruptTopLayer(reference): Promise<void> {
      const manifest = await skopeo(
        "inspect",
        "--raw",
        "--tls-verify=false",
        "--creds",
        REGISTRY_LOGIN,
        `docker://${reference}`,
      );
      const hex: string = JSON.parse(manifest).layers.at(-1).digest.slice("sha256:".length);
      const file = join(folder, "docker/registry/v2/blobs/sha256", hex.slice(0, 2), hex, "data");
      const bytes = readFileSync(file);
      bytes[bytes.length >> 1]! ^= 1;
      writeFileSync(file, bytes);
    },
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}

import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type CertificateFiles, PUBLIC_OPTIONS } from "../../../test/gateway/public/public_setup.ts";
import { until } from "../../../test/harness/mod.ts";
import { AgentHome, type CaseContext, condaProgram, freePort, type Program, unpackDebian } from "../../harness/mod.ts";
import type { Front } from "./web_client.ts";

/** The file of the application. */
export const APP_PATH: string = join(import.meta.dir, "../../services/web_app.ts");

/** The source of the application. */
export const APP_SOURCE: string = readFileSync(APP_PATH, "utf8");

/** The `cell.toml` of the application as the service `name`: a `fetch` export, or with `command` a program. */
export function appConfig(name: string, command?: readonly string[]): string {
  const cell = command === undefined ? "" : `[cell]\ncommand = ${JSON.stringify(command)}\n`;
  return `${cell}[cell.http]\nhosts = ["${name}.test"]\n`;
}

/** An agent, and a gateway beside it. */
export class WebHome {
  private constructor(readonly home: AgentHome, readonly port: number, private readonly gateway: Program) {}

  /** With `httpsPort` the gateway is public. */
  static async start(context: CaseContext, httpsPort?: number): Promise<WebHome> {
    const home = await AgentHome.up(context);
    const port = freePort();
    const command = [context.binary, "gateway", "--http", `${port}`, "--consul", "false", "--dns", "false"];
    if (httpsPort !== undefined) command.push(...PUBLIC_OPTIONS, `--public-https=127.0.0.1:${httpsPort}`);
    const gateway = context.resources.start(command, { env: { CELL_HOME: home.home } });
    await untilListening(gateway, port);
    return new WebHome(home, port, gateway);
  }

  /** Writes the application with something appended; returns its folder. */
  write(name: "program" | "fetch", appended = ""): string {
    const folder = dirname(this.home.write(name, APP_SOURCE + appended));
    const command = name === "program" ? [process.execPath, "program.ts"] : undefined;
    writeFileSync(join(folder, "cell.toml"), appConfig(name, command));
    return folder;
  }

  /** Deploys the application as a program at $PORT, or as a `fetch` export. */
  async deploy(name: "program" | "fetch", ...args: string[]): Promise<Front> {
    await this.home.cell("deploy", this.write(name), ...args);
    const workers = (await this.home.instances()).flatMap(({ instance, pid }) =>
      instance.startsWith(`${name}@`) && pid !== null ? [pid] : []
    );
    return { port: this.port, host: `${name}.test`, pids: [this.gateway.pid, ...workers] };
  }
}

/** Starts the application without Cell. */
export async function startApp({ resources }: CaseContext): Promise<Front> {
  const port = freePort();
  const app = resources.start([process.execPath, APP_PATH], { env: { PORT: `${port}` } });
  await untilListening(app, port);
  return { port, host: "app.test", pids: [app.pid] };
}

/** Starts nginx with a worker for each core. The first pid is that of its master. With `tls` it also writes an access log. */
export async function startNginx({ resources }: CaseContext, app: Front, tls?: CertificateFiles): Promise<Front> {
  const nginx = Bun.which("nginx") ?? unpackDebian(resources, "nginx", "usr/sbin/nginx");
  const folder = resources.temporaryDirectory();
  const port = freePort();
  const temporaryPaths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) =>
    `${kind}_temp_path ${kind};`
  );
  writeFileSync(
    join(folder, "nginx.conf"),
    `daemon off; pid nginx.pid; worker_processes auto;
    events { worker_connections 30000; }
    http {
      access_log ${tls ? "access.log combined buffer=64k flush=100ms" : "off"};
      keepalive_requests 100000000; ${temporaryPaths.join(" ")}
      map $http_upgrade $upgrading { default upgrade; "" ""; }
      upstream app { server 127.0.0.1:${app.port}; keepalive 128; keepalive_requests 100000000; }
      server {
        listen 127.0.0.1:${port} reuseport ${tls ? "ssl http2" : ""};
        ${tls ? `ssl_protocols TLSv1.3; ssl_certificate ${tls.chain}; ssl_certificate_key ${tls.key};` : ""}
        location / {
          proxy_pass http://app; proxy_http_version 1.1;
          proxy_set_header Host $host; proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $upgrading;
          proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Forwarded-Proto $scheme;
          proxy_set_header X-Forwarded-Host $host;
        }
      }
    }`,
  );
  const master = resources.start([nginx, "-p", folder, "-c", "nginx.conf", "-e", "stderr"]);
  await untilListening(master, port);
  const workers = readFileSync(`/proc/${master.pid}/task/${master.pid}/children`, "utf8").trim().split(" ").map(Number);
  return { port, host: app.host, pids: [master.pid, ...workers] };
}

/**
 * Starts the Caddy of the PATH, or else that of conda-forge. Without either, it says so and resolves to undefined. With `tls`
 * it also writes an access log.
 */
export async function startCaddy(
  { resources, progress }: CaseContext,
  app: Front,
  tls?: CertificateFiles,
): Promise<Front | undefined> {
  const folder = resources.temporaryDirectory();
  const port = freePort();
  let caddy: string;
  try {
    caddy = Bun.which("caddy") ?? await condaProgram("caddy");
  } catch (error) {
    return void progress(`skipped the rows beside Caddy, which is not in the PATH: ${(error as Error).message}`);
  }
  const proxy = {
    handler: "reverse_proxy",
    upstreams: [{ dial: `127.0.0.1:${app.port}` }],
    transport: { protocol: "http", keep_alive: { max_idle_conns_per_host: 128 } },
  };
  const server = { listen: [`127.0.0.1:${port}`], automatic_https: { disable: true }, routes: [{ handle: [proxy] }] };
  const config = { admin: { disabled: true, config: { persist: false } }, apps: { http: { servers: { server } } } };
  const secure = tls && {
    logging: { logs: { default: { writer: { output: "file", filename: join(folder, "access.log") } } } },
    apps: {
      http: {
        servers: {
          server: {
            ...server,
            protocols: ["h1", "h2"],
            tls_connection_policies: [{ default_sni: app.host }],
            logs: {},
          },
        },
      },
      tls: { certificates: { load_files: [{ certificate: tls.chain, key: tls.key }] } },
    },
  };
  writeFileSync(join(folder, "caddy.json"), JSON.stringify({ ...config, ...secure }));
  const env = { XDG_DATA_HOME: folder, XDG_CONFIG_HOME: folder };
  const program = resources.start([caddy, "run", "--config", join(folder, "caddy.json")], { env });
  await untilListening(program, port);
  return { port, host: app.host, pids: [program.pid] };
}

async function untilListening(program: Program, port: number): Promise<void> {
  await until(() => {
    program.assertRunning();
    return fetch(`http://127.0.0.1:${port}/healthz`).then(() => true, () => false);
  }, `a server at port ${port}`);
}

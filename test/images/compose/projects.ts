/** Compose projects of different shapes. Their images are Traefik, and busybox, nginx, php and postgres of `../kit`. */
import { join } from "node:path";

/** The Python environment with podman-compose. */
export const COMPOSE_FOLDER: string = join(import.meta.dir, "../../../node_modules/.cache/cell-podman-compose");
/** The conda environment with Traefik is `env` in this folder. */
export const TRAEFIK_FOLDER: string = join(import.meta.dir, "../../../node_modules/.cache/cell-traefik");

/** A project, and the questions whose answers have to be the same under podman-compose and under Cell. */
export interface ComposeProject {
  readonly files: { readonly "compose.yaml": string; readonly [name: string]: string };
  /** A script for a service's container, and its output. */
  readonly probes?: readonly (readonly [service: string, script: string, output: string])[];
  /** The site's service under Cell, and how one of podman's containers asks for the same page. */
  readonly site?: { readonly service: string; readonly from: string; readonly url: string; readonly page: string };
  /** podman 4.3 runs health checks only under systemd, so the test waits for this service in place of podman-compose. */
  readonly awaited?: string;
}

/** A busybox that serves `page` at a port. */
function server(page: string, port: number): string {
  return `image: localhost/busybox, command: [sh, -c, "echo ${page} >/www/index.html; exec httpd -f -p ${port} -h /www"]`;
}

const IDLE = "image: localhost/busybox, command: [sleep, '3600'], stop_signal: SIGKILL";

/** The projects, by the name of their folder. */
export const PROJECTS: Readonly<Record<string, ComposeProject>> = {
  "name-only-in-code": {
    files: {
      "compose.yaml": `services:
  photos: { ${server("photos", 2283)}, ports: ["2283:2283"] }
  faces: { ${server("faces", 3003)} }`,
    },
    probes: [["photos", "wget -qO- faces:3003", "faces\n"], ["faces", "wget -qO- photos:2283", "photos\n"]],
    site: { service: "photos", from: "faces", url: "photos:2283", page: "photos\n" },
  },
  "equal-ports": {
    files: {
      "compose.yaml": `services:
  front: { ${server("front", 8080)}, ports: ["8081:8080"], depends_on: [back] }
  back: { ${server("back", 8080)} }`,
    },
    probes: [["front", "wget -qO- back:8080; wget -qO- front:8080; wget -qO- 127.0.0.1:8080", "back\nfront\nfront\n"]],
  },
  "aliases": {
    files: {
      "compose.yaml": `services:
  caller: { ${IDLE}, depends_on: [my_api] }
  my_api:
    { ${server("api", 9000)}, container_name: shop-api, networks: { default: { aliases: [backend, api.internal] } } }`,
    },
    probes: [[
      "caller",
      "for name in my_api shop-api backend api.internal; do wget -qO- $name:9000; done",
      "api\n".repeat(4),
    ]],
  },
  "two-networks": {
    files: {
      "compose.yaml": `services:
  edge: { ${server("edge", 80)}, networks: [front] }
  middle: { ${server("middle", 80)}, networks: [front, back] }
  vault: { ${server("vault", 80)}, networks: [back] }
networks: { front: {}, back: {} }`,
    },
    probes: [
      ["edge", "wget -qO- middle; timeout 3 wget -qO- vault || echo apart", "middle\napart\n"],
      ["middle", "wget -qO- edge; wget -qO- vault", "edge\nvault\n"],
    ],
  },
  "shared-volume": {
    files: {
      "compose.yaml": `services:
  php: { image: localhost/php, volumes: ["site:/var/www/html"] }
  nginx:
    image: localhost/nginx
    depends_on: [php]
    ports: ["8082:80"]
    volumes: ["site:/var/www/html", "./site.conf:/etc/nginx/conf.d/default.conf:ro"]
  visitor: { ${IDLE} }
volumes: { site: {} }`,
      "site.conf": String.raw`server {
  listen 80; root /var/www/html; index index.php;
  location ~ \.php$ { include fastcgi.conf; fastcgi_pass php:9000; }
}`,
    },
    probes: [["visitor", "wget -qO- nginx/style.css nginx/index.php", "body { color: green }\nPHP says 42"]],
    site: { service: "php", from: "visitor", url: "nginx", page: "PHP says 42" },
  },
  "migration": {
    files: {
      "compose.yaml": `services:
  db:
    image: localhost/postgres
    command: [postgres, -k, /tmp]
    environment: { POSTGRES_PASSWORD: "\${DB_PASSWORD}" }
    healthcheck: { test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres], interval: 1s, retries: 60 }
  migrate:
    image: localhost/postgres
    entrypoint: [psql, -h, db, -U, postgres, -c, "create table if not exists orders as select 42 as id"]
    environment: { PGPASSWORD: "\${DB_PASSWORD}" }
    depends_on: { db: { condition: service_healthy } }
  app:
    image: localhost/postgres
    entrypoint: [sleep, "3600"]
    stop_signal: SIGKILL
    environment: { PGPASSWORD: "\${DB_PASSWORD}" }
    depends_on: { migrate: { condition: service_completed_successfully } }`,
      ".env": "DB_PASSWORD=correct-horse-battery\n",
    },
    probes: [
      ["app", "psql -h db -U postgres -Atc 'select id from orders'", "42\n"],
      // The image trusts connections from 127.0.0.1.
      ["app", "PGPASSWORD=wrong psql -h db -U postgres -Atc 'select 1' || echo refused", "refused\n"],
    ],
    awaited: "db",
  },
  "resolver": {
    files: {
      "compose.yaml": `services:
  proxy:
    image: localhost/nginx
    command: [sh, /start.sh]
    ports: ["8083:80"]
    volumes: ["./start.sh:/start.sh:ro"]
  upstream: { ${server("upstream", 3000)} }`,
      // With a variable in proxy_pass, nginx asks the name server and ignores /etc/hosts.
      "start.sh": `resolver=$(awk '/^nameserver/ { print $2; exit }' /etc/resolv.conf)
echo "server { listen 80; resolver $resolver; set \\$to upstream; location / { proxy_pass http://\\$to:3000; } }" \\
  >/etc/nginx/conf.d/default.conf
exec nginx -g 'daemon off;'`,
    },
    site: { service: "proxy", from: "upstream", url: "proxy", page: "upstream\n" },
  },
  "labels": {
    files: {
      "compose.yaml": `services:
  traefik:
    image: localhost/traefik
    command: [--providers.docker]
    ports: ["8084:80"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]
  wiki:
    image: localhost/busybox
    command: [sh, -c, "httpd -p 80 -h /www; echo wiki >/tmp/index.html; exec httpd -f -p 3000 -h /tmp"]
    labels:
      - traefik.http.routers.wiki.rule=Host(\`wiki.test\`)
      - traefik.http.services.wiki.loadbalancer.server.port=3000`,
    },
    site: { service: "wiki", from: "wiki", url: "--header 'Host: wiki.test' traefik", page: "wiki\n" },
  },
};

import type { Database } from "./database.ts";

const SECRET = "REDIS_APP_PASSWORD";

/** The row of Redis. It takes its password from its command at each start. */
export const REDIS: Database = {
  name: "redis",
  title: "Redis",
  image: "redis:7",
  images: /(?:redis|valkey|redis-stack(?:-server)?)$/,
  port: 6379,
  volume: "/data",
  secret: SECRET,
  // Redis erases its arguments when it starts. With {secret:NAME}, the container's launcher would keep showing them.
  command: ["sh", "-c", `exec redis-server --appendonly yes --appendfsync always --requirepass "$${SECRET}"`],
  env: [{ name: "REDISCLI_AUTH" }],
  // Without -e, it exits with 0 also if Redis answers that it cannot write to its disk.
  check: ["redis-cli", "-e", "ping"],
  scheme: "redis",
  user: "",
  path: "0",
  variables: ["REDIS_URL", "REDIS_URI", "REDIS_DSN"],
  passwordVariables: ["REDISCLI_AUTH", "REDIS_PASSWORD", "VALKEY_PASSWORD"],
  prelude: `
    client=$(command -v redis-cli || echo valkey-cli)
    [ -z "$password" ] || export REDISCLI_AUTH="$password"`,
  shell: 'exec "$client"',
  // With -x, the last argument comes from stdin.
  rotation: {
    acceptNext: `printf '>%s' "$next" | "$client" -e -x ACL SETUSER default >&2`,
    dropOld: `printf '>%s' "$next" | "$client" -e -x ACL SETUSER default resetpass >&2`,
  },
};

/**
 * `cell import`, `cell add postgres` and `cell deploy . --remote` on a cluster of three nodes.
 *
 * @network the build installs packages
 */
import { expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../../lib/base/mod.ts";
import type { NodeDataStatus } from "../../../lib/service/agent_api/mod.ts";
import type { MemberStatus } from "../../../lib/store/client/mod.ts";
import { untilNodeSpecsKnown } from "../../cluster/fleet/hello_fixture.ts";
import { TestGateway } from "../../gateway/test_gateway.ts";
import { type ClusterNode, CommandMachine, lacksSsh, SshServer, TestCluster, until } from "../../harness/mod.ts";
import { startRegistry } from "../../images/kit/mod.ts";
import { lacksImages, useStandIn } from "./images.ts";

const SETTINGS_MODULE = 'import os, sys\nos.environ.setdefault("DJANGO_SETTINGS_MODULE", "shop.settings")\n';
const SITE = {
  "requirements.txt": "django==6.1.4\ndj-database-url==3.2.0\npsycopg[binary]==3.3.11\n",
  "manage.py": `${SETTINGS_MODULE}from django.core.management import execute_from_command_line as run\nrun(sys.argv)\n`,
  "shop/__init__.py": "",
  "shop/wsgi.py":
    `${SETTINGS_MODULE}from django.core.wsgi import get_wsgi_application\napplication = get_wsgi_application()\n`,
  "shop/settings.py": `import dj_database_url
SECRET_KEY = "test"
ALLOWED_HOSTS = ["*"]
ROOT_URLCONF = "shop.urls"
INSTALLED_APPS = ["django.contrib.auth", "django.contrib.contenttypes"]
DATABASES = {"default": dj_database_url.config()}
`,
  "shop/urls.py": `from django.contrib.auth.models import Group
from django.http import JsonResponse
from django.urls import path
urlpatterns = [
    path("rows", lambda _: JsonResponse([int(group.name) for group in Group.objects.all()], safe=False)),
    path("rows/<name>", lambda _, name: JsonResponse(Group.objects.create(name=name).pk, safe=False)),
]
`,
};

async function canFailOver(owner: ClusterNode): Promise<boolean> {
  const { owned } = await owner.ask<NodeDataStatus>("dataStatus", "shop-postgres");
  if (owned?.copies.filter(({ state }) => state === "in sync").length !== 2) return false;
  expect(owned.unprotected).toEqual([]);
  const members = await owner.json<MemberStatus[]>(["consensus", "members", "--json"]);
  return members.filter(({ role }) => role !== "learner").length === 3;
}

test.skipIf(lacksImages() || lacksSsh())(
  "a Django site keeps its rows when the database's machine is lost",
  async () => {
    await using registry = await startRegistry();
    await using cluster = await TestCluster.start({ vps: {}, ann: {}, bob: {} });
    const [vps, ann] = cluster.nodes as [ClusterNode, ClusterNode];
    await untilNodeSpecsKnown(cluster.nodes);
    await using laptop = new CommandMachine();
    await using ssh = SshServer.of(vps);
    const gateway = await TestGateway.start(vps);
    for (const [path, text] of Object.entries(SITE)) laptop.write(`shop/${path}`, text);
    const cwd = join(laptop.folder, "shop");
    const cell = async (...args: string[]): Promise<string> => {
      // The package managers need the user's mirrors and caches.
      const env = { ...process.env, CELL_HOME: laptop.home, PATH: ssh.env.PATH };
      const { exit, stderr } = await laptop.cell(args, { cwd, env });
      expect(exit, stderr).toBe(0);
      return stderr;
    };

    await cell("import");
    expect(await cell("add", "postgres")).not.toContain("Left to do");
    await useStandIn(registry, join(cwd, "cells/postgres/cell.toml"));
    await cell("deploy", ".", "--remote", "vps");
    expect(await cell("add", "postgres", "--dry-run", "--remote", "vps")).not.toMatch(/warning|deployed already/);

    const { node } = await until(async () => (await ann.discover("shop-postgres"))[0], "its instance");
    if (node !== "ann") await ann.ok(["move", "shop-postgres", node, "ann"]);
    await until(() => canFailOver(ann), "three copies and three voters", 2 * MINUTE);
    const visit = (path: string): Promise<Response> => gateway.fetch(path, { headers: { host: "shop.localhost" } });
    const acknowledged: number[] = [];
    let sent = 0;
    let wanted = Infinity;
    const addRow = async (): Promise<boolean> => {
      const number = ++sent;
      if (await visit(`/rows/${number}`).then(({ ok }) => ok, () => false)) acknowledged.push(number);
      return acknowledged.length >= wanted;
    };
    const adding = until(addRow, "rows after the failover", 4 * MINUTE);
    await until(() => acknowledged.length >= 20, "the first rows");
    await ann.kill();
    rmSync(ann.home, { recursive: true });
    wanted = acknowledged.length + 5;
    await adding;
    expect(await (await visit("/rows")).json()).toEqual(expect.arrayContaining(acknowledged));
  },
  10 * MINUTE,
);

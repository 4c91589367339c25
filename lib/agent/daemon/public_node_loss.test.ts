import { expect, test } from "bun:test";
import { type LossFacts, type LossNode, publicNodeFindings } from "./public_node_loss.ts";

const node = (name: string): LossNode => ({
  id: `${name}-0123456789`,
  name,
  isLive: true,
  isDrained: false,
  labels: {},
});
const ATTIC = node("attic");
const CELLAR = node("cellar");
const VPS = { ...node("vps"), labels: { _public: "1" } };
const LOST = { ...VPS, isLive: false };

/** The findings of cellar, whose VPS is lost, and was the only authority. */
function textsOf(changes: Partial<LossFacts>): string[] {
  const usual = { self: CELLAR, nodes: [LOST, ATTIC, CELLAR], authorities: [VPS.id], place: undefined };
  return publicNodeFindings({ ...usual, hasOrphanedHosts: false, isService: () => false, ...changes })
    .map(({ code, text }) => `${code} ${text}`);
}

test.each<[Partial<LossFacts>, string]>([
  [{ authorities: [VPS.id, null, ATTIC.id] }, "cell setup root@NEW --public --join USER@attic. "],
  [{ authorities: [VPS.id, null] }, "cell setup root@NEW --public --join USER@cellar --recovery FILE. "],
  [{ authorities: [null], isService: () => true }, "cell data takeover vps-0123"],
  [{ place: "s3://bucket/home" }, "cell setup root@NEW --restore s3://bucket/home --env-file FILE. "],
  [{ place: "/mnt/my disk" }, "cell setup root@NEW --restore /mnt/my\\ disk. "],
  [{ authorities: [ATTIC.id], nodes: [LOST, { ...ATTIC, isLive: false }, CELLAR] }, "start the authority attic"],
  [{ authorities: [ATTIC.id], nodes: [ATTIC, CELLAR], hasOrphanedHosts: true }, "--public --join USER@attic"],
  [{}, "build a new cluster"],
])("without a public node, the advice fits the cluster: %#", (changes, advice) => {
  const [text] = textsOf(changes);
  expect(text).toStartWith("no-public-node no public node is left: ");
  expect(text).toContain(advice);
});

test.each<[string, Partial<LossFacts>]>([
  ["that never had a public node", { nodes: [ATTIC, CELLAR] }],
  ["whose public node is drained", { nodes: [{ ...LOST, isDrained: true }, CELLAR] }],
  ["with a second public node", { nodes: [LOST, { ...VPS, id: "other" }, CELLAR] }],
  ["with a backup", { self: VPS, nodes: [VPS, CELLAR], place: "/mnt" }],
  ["with a recovery key", { self: VPS, nodes: [VPS, CELLAR], authorities: [VPS.id, null] }],
  ["whose founder is another node, which is away", { self: VPS, nodes: [VPS, CELLAR], authorities: [] }],
])("a cluster %s has no finding", (_title, changes) => {
  expect(textsOf(changes)).toEqual([]);
});

test("the only public node says that nothing could replace it, and names a node to promote if there is one", () => {
  expect(textsOf({ self: VPS, nodes: [VPS] })[0]).toMatch(/^public-node-irreplaceable .*cell backup --to PLACE$/);
  expect(textsOf({ self: VPS, nodes: [VPS, ATTIC] })[0]).toEndWith("cell members promote attic");
});

test("a recovery key does not replace a node that is the whole cluster", () => {
  expect(textsOf({ self: VPS, nodes: [VPS], authorities: [VPS.id, null] })[0]).toStartWith("public-node-irreplaceable");
});

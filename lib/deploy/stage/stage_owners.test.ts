import { expect, test } from "bun:test";
import { stageSelection } from "./stage_owners.ts";

const ORDERS = { service: "orders--qa", app: "shop/qa", isKept: true };
const POSTS = { service: "posts--qa", app: "blog/qa", isKept: true };

test("the data of two applications is not deleted at once, also after their services have gone", () => {
  const members = [ORDERS, POSTS].map((member) => ({ ...member, isKept: false }));
  expect(() => stageSelection("qa", [], members, { asked: undefined, deletesData: true })).toThrow("blog and shop");
  expect(stageSelection("qa", [], members, { asked: undefined, deletesData: false })("posts--qa")).toBe(true);
});

test("without a folder, a service that was deployed singly goes with the only application of its stage", () => {
  const options = { asked: { name: "shop", services: [] }, deletesData: false };
  expect(stageSelection("qa", ["orders--qa", "new--qa"], [ORDERS], options)("new--qa")).toBe(true);
  const kept = ["orders--qa", "posts--qa", "new--qa"];
  expect(kept.filter(stageSelection("qa", kept, [ORDERS, POSTS], options))).toEqual(["orders--qa"]);
});

test("an application that never used a stage removes nothing of it", () => {
  const options = { asked: { name: "typo", services: [] }, deletesData: true };
  expect(stageSelection("qa", ["new--qa"], [], options)("new--qa")).toBe(false);
});

test("the data of a service that an application has in production is deleted only for that application", () => {
  const members = [{ service: "orders", app: "shop", isKept: true }];
  const isMeant = stageSelection("qa", [], members, { asked: undefined, deletesData: true });
  expect(["orders--qa", "new--qa"].filter(isMeant)).toEqual(["new--qa"]);
});

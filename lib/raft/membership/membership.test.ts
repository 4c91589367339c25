import { describe, expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { HAS_PUBLIC_CASES, type PublicCase, readPublicCases } from "../testing/datadriven_test_cases.ts";
import { changeSimply, enterJoint } from "./configuration_change.ts";
import { MEMBERS_MAX } from "./membership_limits.ts";
import {
  type Change,
  type Configuration,
  configurationOf,
  decodeConfiguration,
  EMPTY_CONFIGURATION,
  encodeConfiguration,
  leaveJoint,
  membersOf,
  planChange,
} from "./mod.ts";

const THREE = configurationOf(["a", "b", "c"]);

test("one voter changes at once, more through a joint configuration", () => {
  expect(planChange(THREE, [{ kind: "voter", id: "d" }])).toEqual(configurationOf(["a", "b", "c", "d"]));
  const joint = planChange(THREE, [{ kind: "voter", id: "d" }, { kind: "remove", id: "a" }]);
  expect(joint).toEqual({ ...configurationOf(["b", "c", "d"]), outgoing: ["a", "b", "c"], autoLeave: true });
  expect(leaveJoint(joint)).toEqual(configurationOf(["b", "c", "d"]));
  expect(() => planChange(joint, [{ kind: "voter", id: "e" }])).toThrow(/a change is under way/);
});

test("a member that joins is a learner until it is made a voter", () => {
  const joining = planChange(THREE, [{ kind: "join", id: "d" }]);
  expect(joining).toEqual({ ...THREE, learners: ["d"], joining: ["d"] });
  expect(planChange(joining, [{ kind: "voter", id: "d" }])).toEqual(configurationOf(["a", "b", "c", "d"]));
  expect(planChange(joining, [{ kind: "learner", id: "d" }]).joining).toEqual([]);
  expect(planChange(THREE, [{ kind: "join", id: "a" }])).toEqual(THREE);
});

test("there are never more members than the limit", () => {
  const learners = Array.from(
    { length: MEMBERS_MAX - 3 },
    (_, index): Change => ({ kind: "learner", id: `l${index}` }),
  );
  const full = planChange(THREE, learners);
  expect(membersOf(full)).toHaveLength(MEMBERS_MAX);
  expect(() => planChange(full, [{ kind: "learner", id: "more" }])).toThrow(/there would be 33 members/);
});

test("a name that the log cannot carry is refused", () => {
  for (const id of ["", "two words", "é", "x".repeat(129)]) {
    expect(() => planChange(THREE, [{ kind: "join", id }])).toThrow(/naming a member: .*expected 1 to 128 printable/);
    expect(() => configurationOf([id])).toThrow(/naming a member/);
  }
  expect(() => configurationOf(Array.from({ length: 33 }, (_, index) => `${index}`))).toThrow(/there are 33 voters/);
});

test("a configuration is read as it was written", () => {
  const joint = enterJoint({ ...THREE, learners: ["x"], joining: ["x"] }, [{ kind: "learner", id: "b" }], true);
  for (const one of [EMPTY_CONFIGURATION, THREE, joint]) {
    expect(decodeConfiguration(encodeConfiguration(one))).toEqual(one);
  }
  const bytes = encodeConfiguration(joint);
  for (let length = 0; length < bytes.length; length++) {
    expect(() => decodeConfiguration(bytes.subarray(0, length))).toThrow(/reading bytes from outside/);
  }
});

/** The refusals of the public cases, and those of this module. */
const REFUSALS: readonly (readonly [string, RegExp])[] = [
  ["config is already joint", /already joint/],
  ["removed all voters", /no voter would be left/],
  ["more than one voter changed without entering joint config", /voters change at once/],
];
const KINDS: Record<string, Change["kind"]> = { v: "voter", l: "learner", r: "remove" };

describe.skipIf(!HAS_PUBLIC_CASES)("public cases (in the folder that CELL_RAFT_CASES names)", () => {
  test.each([
    "joint_autoleave.txt",
    "joint_idempotency.txt",
    "joint_learners_next.txt",
    "simple_idempotency.txt",
    "simple_promote_demote.txt",
    "simple_safety.txt",
  ])("%s", (file) => {
    let configuration = EMPTY_CONFIGURATION;
    // The cases show for each member at which step it was seen first, so that one that stays is told from one that is
    // new.
    let since = new Map<string, number>();
    for (const [step, one] of readPublicCases(file).entries()) {
      const refusal = REFUSALS.find(([text]) => text === one.expected);
      if (refusal !== undefined) {
        expect(() => change(configuration, one), one.place).toThrow(refusal[1]);
        expect(() => change(configuration, one), one.place).toThrow(CellError);
        continue;
      }
      configuration = change(configuration, one);
      since = new Map(membersOf(configuration).map((id) => [id, since.get(id) ?? Math.max(step, 1)]));
      expect(print(configuration, since), one.place).toBe(one.expected);
    }
  });
});

function change(configuration: Configuration, { command, options, input }: PublicCase): Configuration {
  const changes = input.split(" ").filter(Boolean).map((word): Change => ({
    kind: KINDS[word[0]!]!,
    id: word.slice(1),
  }));
  if (command === "simple") return changeSimply(configuration, changes);
  if (command === "leave-joint") return leaveJoint(configuration);
  return enterJoint(configuration, changes, options.get("autoleave")?.[0] === "true");
}

function print(configuration: Configuration, since: ReadonlyMap<string, number>): string {
  const { voters, outgoing, learners, learnersNext, autoLeave } = configuration;
  const set = (ids: readonly string[]) => `(${ids.join(" ")})`;
  const first = [
    `voters=${set(voters)}${outgoing.length > 0 ? `&&${set(outgoing)}` : ""}`,
    ...(learners.length > 0 ? [`learners=${set(learners)}`] : []),
    ...(learnersNext.length > 0 ? [`learners_next=${set(learnersNext)}`] : []),
    ...(autoLeave ? ["autoleave"] : []),
  ];
  const members = [...since].map(([id, step]) =>
    `${id}: StateProbe match=0 next=${step}${learners.includes(id) ? " learner" : ""}`
  );
  return [first.join(" "), ...members].join("\n");
}

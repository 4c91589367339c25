import { expect, test } from "bun:test";
import { CAPSID_DEFAULTS, type CapsidSettings } from "./capsid_settings.ts";
import { assertSandboxed, chooseSandbox } from "./choose_sandbox.ts";

const BOTH = ["bubblewrap", "landlock"];

function choose(works: string[], written?: Partial<CapsidSettings>, isInstalled = false) {
  const settings = written && { ...CAPSID_DEFAULTS, ...written };
  return chooseSandbox({ settings, isInstalled }, (level) => works.includes(level) ? undefined : `${level} is missing`);
}

test("auto takes the best level that works, and warns when there is none", () => {
  expect(choose(BOTH)).toMatchObject({ level: "bubblewrap", warnings: [] });
  expect(choose(["landlock"])).toMatchObject({ level: "landlock", warnings: [] });
  expect(choose([])).toMatchObject({ level: "none", warnings: [expect.stringContaining("without a sandbox")] });
});

test("a deploy without any sandbox stops on Linux, unless the owner has turned the sandbox off", () => {
  expect(() => assertSandboxed("shop", choose([], {}), "linux")).toThrow(/bubblewrap.*sandbox = "off"/);
  expect(() => assertSandboxed("shop", choose([], { sandbox: "off" }, true), "linux")).toThrow("needs bubblewrap");
  assertSandboxed("shop", choose([], { sandbox: "off" }), "linux");
  assertSandboxed("shop", choose(["landlock"], {}), "linux");
  assertSandboxed("shop", choose([], {}), "darwin");
});

test("off is no sandbox and no warning", () => {
  expect(choose(BOTH, { sandbox: "off" })).toMatchObject({ level: "none", warnings: [] });
});

test("a level that is insisted on is not replaced by another one", () => {
  expect(choose(BOTH, { sandbox: "landlock" }).level).toBe("landlock");
  expect(() => choose(["bubblewrap"], { sandbox: "landlock" })).toThrow("landlock is missing");
  for (const written of [{ sandbox: "required" }, { sandbox: "bubblewrap" }, { network: "none" }] as const) {
    expect(choose(BOTH, written).level).toBe("bubblewrap");
    expect(() => choose(["landlock"], written)).toThrow("needs bubblewrap, but bubblewrap is missing");
  }
});

test("only the owner's stored package without settings sees the machine", () => {
  expect([choose(BOTH).view, choose(BOTH, {}).view, choose(BOTH, undefined, true).view]).toEqual([
    "machine",
    "own",
    "own",
  ]);
});

test("a service from elsewhere can narrow its sandbox and cannot widen it", () => {
  const narrow = { network: "none", limits: { processes: 2 } } as const;
  const chosen = choose(BOTH, { sandbox: "off", read: ["/home"], write: ["/etc"], ...narrow }, true);
  expect(chosen).toMatchObject({ level: "bubblewrap", settings: { read: [], write: [], ...narrow } });
  expect(chosen.warnings).toHaveLength(3);
});

/** Tests of a released commit that today's binary fails on purpose. */
export interface Difference {
  /** The path in the released commit. */
  readonly file: string;
  readonly titles: readonly string[];
  /** Why this breaks no promise. */
  readonly reason: string;
}

/** The differences that `make test-released` accepts, for each release. The newest release comes last. */
export const EXPECTED_DIFFERENCES: Readonly<Record<string, readonly Difference[]>> = {
  cfcee229: [{
    file: "test/registry/mirrors.story.ts",
    titles: [
      "publish remembers a mirror with its user, and shows that user to nobody else",
      "only a publish of the same service completes a first push that failed",
    ],
    reason: "A new service no longer goes to the mirrors of other services, which disclosed private sources.",
  }, {
    file: "test/registry/mirrors.story.ts",
    titles: [
      "a mirror gets only the services that were published to it, open first",
      "a mirror gets only the services that were published to it, secret first",
      "a machine without notes takes a signed source as proof that a mirror has a service",
    ],
    reason: "A service without a named mirror is published to peers, as under fdf4ef19, instead of being refused.",
  }, {
    file: "test/registry/without_sandbox.story.ts",
    titles: [
      "on a machine without a sandbox, doctor advises bubblewrap, and installed code shows in health and --json",
    ],
    reason: "`cell health --json` has the new field `findings`, and the test allows no further field.",
  }, {
    file: "test/agent/port_handover.story.ts",
    titles: ["ps and health begin with the error of a service whose port another program has"],
    reason: "Cell quotes the service's own error, and node:http of Bun 1.5 words it as Node does.",
  }, {
    file: "cmd/cli/commands.test.ts",
    titles: ["the help fits a screen of 80 by 24 and names every command; `help commands` says what each does"],
    reason: "`cell --help` still names every command, but now describes those that bring a project to a server.",
  }, {
    file: "cmd/guide/guide.test.ts",
    titles: ["the binary lists every page for users under a topic of its own"],
    reason: "The manual has new pages, and the test allows only those of its own commit.",
  }],
  "86dc0e4e": [{
    file: "cmd/guide/guide.test.ts",
    titles: ["the binary lists every page for users under a topic of its own"],
    reason: "It compares the topics with the release's own pages. Today's binary has all of them, and further ones.",
  }],
  "42dcd9bb9": [],
};

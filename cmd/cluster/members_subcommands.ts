/** The subcommands of `cell members`, shared by its parser and tab completion. */
export const MEMBERS_SUBCOMMANDS = [
  { value: "remove", about: "cut a node off" },
  { value: "promote", about: "give a node a key that admits others" },
  { value: "demote", about: "take such a key back" },
  { value: "recovery", about: "make such a key for paper" },
  { value: "holders", about: "list these keys" },
] as const;

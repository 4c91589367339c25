/** Helpers for the tests of the role: members of one store in this process. */
export { TestMembers } from "./test_members.ts";

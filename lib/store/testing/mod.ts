/** What the tests of the role share: members of one store in this process. */
export { TestMembers } from "./test_members.ts";

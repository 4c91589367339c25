/**
 * The maximum number of members, counting learners and both halves of a joint configuration. More voters only slow down
 * writes.
 */
export const MEMBERS_MAX = 32;
/** The longest name of a member, in bytes of printable ASCII. */
export const MEMBER_ID_BYTES_MAX = 128;

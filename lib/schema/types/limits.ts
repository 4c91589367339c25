/**
 * The limits of a schema document. A document may come from any process that speaks the protocol, so everything that
 * costs time or memory to read, fingerprint or compile is bounded here.
 */

/** The maximum number of methods of a service. Indexes from 0xFFF0 on are reserved for reflection. */
export const METHODS_MAX = 65_000;
/** The maximum number of named types of a service. */
export const DEFINITIONS_MAX = 20_000;
/** The maximum number of type nodes in a document, without following references. */
export const TYPE_NODES_MAX = 500_000;
/**
 * The maximum nesting depth of anonymous types. Each takes up to three levels of the document, which must stay within
 * the codecs' nesting limit (128).
 */
export const TYPE_DEPTH_MAX = 40;
/** The maximum number of parameters of a method. */
export const PARAMS_MAX = 255;
/** The maximum number of properties of an object type, or elements of a tuple type. */
export const PROPERTIES_MAX = 4096;
/** The maximum number of members of a union. A generated enum can be long. */
export const UNION_MEMBERS_MAX = 16_384;
/**
 * The work budget for all unions of a document, which may refer to one long union very often. It counts members, again
 * for each nested use, and the literals examined to distinguish objects.
 */
export const UNION_WORK_MAX = 1_000_000;
/** The maximum length of a chain of aliases. */
export const NAMES_IN_A_ROW_MAX = 32;
/** The maximum length of the name of a service, type, property or parameter. */
export const NAME_LENGTH_MAX = 512;
/** The maximum length of a description. */
export const DOC_LENGTH_MAX = 65_536;
/** The maximum number of examples of a type, property, parameter or method. */
export const EXAMPLES_MAX = 64;
/** The maximum length of a string literal. */
export const LITERAL_LENGTH_MAX = 4096;
/** The maximum length of a regular expression. */
export const PATTERN_LENGTH_MAX = 1024;
/** The maximum number of patterns in the `checks` of a string. */
export const PATTERNS_MAX = 16;
/** Matches a valid method name: an ASCII identifier, which every language can call. */
export const METHOD_NAME = /^[A-Za-z_$][A-Za-z0-9_$]{0,127}$/;

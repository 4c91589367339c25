/**
 * The journey needs pebble, an image of PostgreSQL, and the binary of the newest release.
 *
 * @takes 150 seconds
 */
import "../tutorials/install_tools.ts";
import "../release/newest/install_tools.ts";

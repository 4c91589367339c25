/**
 * The journey and the recipes need pebble and an image of PostgreSQL, and the journey the binary of the newest release.
 *
 * @takes 180 seconds
 */
import "../https/install_tools.ts";
import "../import/add/install_tools.ts";
import "../release/newest/install_tools.ts";

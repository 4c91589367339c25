/**
 * The tutorial of the web application needs pebble.
 *
 * @takes 60 seconds
 */
import "../https/install_tools.ts";

/** The tutorial of the web application needs pebble. */
import "../https/install_tools.ts";

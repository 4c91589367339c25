/**
 * Builds the images of s6, Java, cron and MariaDB from Debian's packages.
 *
 * @takes 60 seconds
 */
import { installDebianImages } from "../kit/mod.ts";
import { SERVER_RECIPES, SERVERS_FOLDER } from "./recipes.ts";

await installDebianImages(SERVER_RECIPES, SERVERS_FOLDER);

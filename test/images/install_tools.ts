/**
 * Builds the images of nginx, Redis, PostgreSQL and Python from Debian's packages.
 *
 * @takes 60 seconds
 */
import { installDebianImages } from "./kit/mod.ts";

await installDebianImages();

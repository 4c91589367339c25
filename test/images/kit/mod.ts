/** Images that run, and a real registry for them. Each image is an OCI folder with the tag "latest". */
export { busyboxImage, busyboxLayer } from "./busybox_image.ts";
export { debianImage, installDebianImages, lacksDebianImages } from "./debian_images.ts";
export { lacksRegistry, REGISTRY_LOGIN, startRegistry, type TestRegistry } from "./docker_registry.ts";
export { lacksPodman, Podman } from "./podman.ts";
export { type Recipe, RECIPES } from "./debian_recipes.ts";

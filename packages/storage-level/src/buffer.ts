/**
 * Node's own `Buffer`. Bundlers for browsers use the npm package of this name, which `level` needs anyway.
 */
export { Buffer } from "buffer";

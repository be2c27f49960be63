/** Node's own `Buffer`. Bundlers for browsers take the package of this name, which `level` needs anyway. */
export { Buffer } from "buffer";

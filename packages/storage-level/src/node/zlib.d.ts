/** Node has `crc32c`, which `@types/node` does not declare. */
declare module "node:zlib" {
  function crc32c(data: Uint8Array, value?: number): number;
}

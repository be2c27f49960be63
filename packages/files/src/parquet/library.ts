/**
 * Isolates parquet-wasm, which encodes and decodes the pages (docs/internals/adr/0023-file-libraries.md). A
 * panic of its Rust code is a WebAssembly trap. Its asynchronous functions throw that outside of any promise,
 * which ends the process, so only the synchronous ones are used. An instance that has trapped is replaced.
 */
import { createRequire } from "node:module";

type Library = typeof import("parquet-wasm");

let instance: Library | undefined;

/**
 * @param use must be synchronous, and must not return objects of the library
 * @throws Error with the library's message
 */
export function withLibrary<T>(use: (library: Library) => T): T {
  instance ??= load();
  try {
    return use(instance);
  } catch (error) {
    // The library's own errors are plain ones. Anything else has left its stack and heap in an unknown state.
    if (error instanceof Error && error.name === "Error") throw error;
    instance = undefined;
    throw new Error("its content is damaged or has a form that is not supported", { cause: error });
  }
}

function load(): Library {
  const require = createRequire(import.meta.url);
  const path = require.resolve("parquet-wasm");
  const shared = require.cache[path];
  delete require.cache[path];
  try {
    return require(path) as Library;
  } finally {
    // The program's own uses of the library keep their instance.
    if (shared === undefined) delete require.cache[path];
    else require.cache[path] = shared;
  }
}

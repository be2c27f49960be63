/** `@khonsu/hash-ring/internal`: what only the packages of Khonsu use. It may change in any release. */
export { TOKEN_COUNT } from "./hash.ts";

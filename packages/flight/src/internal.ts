/** `@khonsu/flight/internal`: what only the packages of Khonsu use. It may change in any release. */

export { callAction } from "./call-action.ts";

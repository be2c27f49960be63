/**
 * Tells a request that an earlier release does not know from one that has failed. Only the first says
 * anything about the version of a node (TX-38).
 */
import { codeOf, messageOf } from "@khonsu/core/errors";

/** Routers of all releases report each failure as `KHONSU_UNAVAILABLE`, but quote the code of a refusal. */
const REFUSAL = "KHONSU_REQUEST_MALFORMED";

/** Whether a node has responded that it does not know the request. */
export function isUnknownRequest(error: unknown): boolean {
  return codeOf(error) === REFUSAL || messageOf(error).includes(`(${REFUSAL})`);
}

/** The message of a node's failure, in which `isUnknownRequest` still finds a refusal. */
export function reasonOf(error: unknown): string {
  return codeOf(error) === REFUSAL ? `${messageOf(error)} (${REFUSAL})` : messageOf(error);
}

/** For `catch`: a refusal becomes undefined, and any other failure is thrown again. */
export function unlessUnknown(error: unknown): undefined {
  if (isUnknownRequest(error)) return undefined;
  throw error;
}

/** AP-35: an administrator calls as any user, by a header of the request. */
import { CallError, type Caller } from "@khonsu/app";
import { frozenUser } from "@khonsu/app/internal";
import { z } from "zod";
import { SUBJECT_LENGTH_MAX } from "./users.ts";

const actingUser = z.strictObject({
  id: z.string().min(1).max(SUBJECT_LENGTH_MAX),
  claims: z.record(z.string(), z.unknown()).default({}),
});

/**
 * @param header percent-encoded JSON, since a header holds only ASCII
 * @throws CallError `KHONSU_UNAUTHENTICATED`, `KHONSU_PERMISSION_DENIED`, `KHONSU_INVALID_OPTION`
 */
export function actingCaller(caller: Caller, header: string, issuer: string): Caller {
  if (caller.kind !== "client" || caller.isReadOnly) {
    const code = caller.kind === "anonymous" ? "KHONSU_UNAUTHENTICATED" : "KHONSU_PERMISSION_DENIED";
    throw new CallError(code, "Cannot call as a user: that needs the token of a client that may write");
  }
  try {
    const { claims, id } = actingUser.parse(JSON.parse(decodeURIComponent(header)));
    return { kind: "user", user: frozenUser({ id, issuer, claims: { ...claims, iss: issuer, sub: id } }) };
  } catch {
    const form = `the id needs 1 to ${SUBJECT_LENGTH_MAX} characters, and the claims must be a JSON object`;
    throw new CallError("KHONSU_INVALID_OPTION", `Cannot call as a user: ${form}`);
  }
}

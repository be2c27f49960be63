/**
 * The reply to a call, as JSON: `{"result": …}` or `{"error": {"code", "message", "data"}}`. The same text is
 * stored as the call's outcome, passed between nodes and sent to the caller.
 */
import { AppError, CallError, type CallErrorCode } from "./errors.ts";
import { fromJson, toJson } from "./json.ts";

interface Decoded {
  readonly error?: { readonly code: string; readonly message: string; readonly data?: unknown };
}

/** @throws TypeError if the result cannot be encoded */
export function resultReply(result: unknown): string {
  return `{"result":${toJson(result)}}`;
}

/** @throws TypeError if the data cannot be encoded */
export function errorReply({ code, message, data }: Pick<AppError, "code" | "message" | "data">): string {
  return `{"error":${toJson({ code, message, data })}}`;
}

export function refusal(code: CallErrorCode, message: string, data?: unknown): string {
  return errorReply({ code, message, data });
}

/** The code of an error reply; undefined for a result. */
export function errorCodeOf(reply: string): string | undefined {
  return reply.startsWith('{"error":') ? (JSON.parse(reply) as Decoded).error!.code : undefined;
}

const REFUSALS: readonly unknown[] = [
  "KHONSU_FUNCTION_UNKNOWN",
  "KHONSU_INVALID_ARGUMENTS",
  "KHONSU_INVALID_OPTION",
  "KHONSU_FRAME_TOO_LARGE",
  "KHONSU_UNAUTHENTICATED",
  "KHONSU_PERMISSION_DENIED",
  "KHONSU_OVERLOADED",
  "KHONSU_UNAVAILABLE",
  "KHONSU_OUTCOME_EXPIRED",
];

/** Whether a reply with this code is never stored, and so says nothing about the earlier attempts. */
export function isRefusal(code: string | undefined): boolean {
  return code !== undefined && REFUSALS.includes(code);
}

const TEMPORARY: readonly unknown[] = [
  "KHONSU_FUNCTION_UNKNOWN",
  "KHONSU_UNAUTHENTICATED",
  "KHONSU_OVERLOADED",
  "KHONSU_UNAVAILABLE",
  "KHONSU_OUTCOME_EXPIRED",
  "KHONSU_IN_DOUBT",
];

/** Whether a client may send the call again after a reply with this code. */
export function mayBeResent(code: string | undefined): boolean {
  return code !== undefined && TEMPORARY.includes(code);
}

/** AP-24: the reply to a mutation that would overtake one that the client may send again. */
export const OUT_OF_ORDER =
  '{"error":{"code":"KHONSU_UNAVAILABLE","message":"An earlier call of this client has to be sent again first"}}';

/** Whether a response body is a reply, rather than the page of a proxy. */
export function isReply(text: string): boolean {
  return text.startsWith('{"result":') || text.startsWith('{"error":{"code":"');
}

/**
 * @param cause of a `KHONSU_FUNCTION_FAILED`
 * @throws AppError, CallError
 */
export function resultOf(reply: string, cause?: unknown): unknown {
  // The envelope is decoded apart, so that it does not count as a level of the result.
  if (reply.startsWith('{"result":'))
    return fromJson(reply.slice('{"result":'.length, reply.lastIndexOf("}")));
  const { code, message, data } = fromJson(
    reply.slice('{"error":'.length, reply.lastIndexOf("}")),
  ) as NonNullable<Decoded["error"]>;
  throw code.startsWith("KHONSU_")
    ? new CallError(
        code as CallErrorCode,
        message,
        data,
        code === "KHONSU_FUNCTION_FAILED" ? cause : undefined,
      )
    : new AppError(code, message, data);
}
